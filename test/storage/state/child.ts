import { writeSync } from 'node:fs'
import { Readable } from 'node:stream'
import { snapshotPieces } from '../../../src/kv/index.js'
import { finished, withState } from './opened.js'
import { commands, defragmented, skipped, stores, syncedAfter } from './script.js'

/* Runs the script in a directory. It prints each index that is durable, and exits with 3 if the state has stopped. */

const withinMs = 20_000
setTimeout(() => process.kill(process.pid, 'SIGKILL'), withinMs)

const acknowledge = (index: number): void => void writeSync(1, `${index}\n`)

await withState(process.argv[2]!, async ({ state, apply, defragment }) => {
  let defragmenting: Promise<unknown> | undefined
  for (let index = 1; index <= commands.length; index++) {
    if (index === skipped.after + 1) {
      await finished(state.replace(Readable.from(snapshotPieces(stores[skipped.upTo]!))))
      acknowledge((index = skipped.upTo))
    } else await apply(index)
    if (syncedAfter.has(index)) await finished(state.sync()).then(() => acknowledge(index))
    if (index === defragmented.from) defragmenting = defragment().catch(() => process.exit(3))
    if (index === defragmented.upTo) await defragmenting
  }
}).catch(() => process.exit(3))
process.exit(0)
