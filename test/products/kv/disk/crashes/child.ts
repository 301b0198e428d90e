import { readFileSync, writeSync } from 'node:fs'
import { Readable } from 'node:stream'
import { snapshotPieces } from '../../../../../src/products/kv/snapshot.js'
import { finished, withState } from './opened.js'
import { commands, defragmented, imageBeside, skipped, stores, syncedAfter } from './script.js'

/* Runs the script in a directory. It prints each index that is durable, and exits with 3 if the state has stopped. */

const withinMs = 20_000
setTimeout(() => process.kill(process.pid, 'SIGKILL'), withinMs)

const acknowledge = (index: number): void => void writeSync(1, `${index}\n`)

const directory = process.argv[2]!
const image = readFileSync(imageBeside(directory))
const piecesOfImage = (): Readable => Readable.from([image.subarray(0, 20_000), image.subarray(20_000)])

await withState(directory, async ({ state, images, apply, defragment }) => {
  let defragmenting: Promise<unknown> | undefined
  for (let index = 1; index <= commands.length; index++) {
    if (index === skipped.after + 1) {
      await finished(state.replace(Readable.from(snapshotPieces(stores[skipped.portable]!))))
      acknowledge(skipped.portable)
      await finished(images.check(piecesOfImage(), skipped.upTo))
      await finished(state.replace(piecesOfImage()))
      acknowledge((index = skipped.upTo))
    } else await apply(index)
    if (syncedAfter.has(index)) await finished(state.sync()).then(() => acknowledge(index))
    if (index === defragmented.from) defragmenting = defragment().catch(() => process.exit(3))
    if (index === defragmented.upTo) await defragmenting
  }
}).catch(() => process.exit(3))
process.exit(0)
