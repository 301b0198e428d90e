import { mkdirSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { either } from 'fp-ts'
import { firstValueFrom, map } from 'rxjs'
import { inDirectory } from '../../../../../bench/processes.js'
import { digest } from '../../../../../src/products/kv/snapshot.js'
import { checkState } from '../../../../../streams/products/kv/disk/stateFiles.js'
import { seeded } from '../../../../../streams/testing/random.js'
import { finished, withState } from './opened.js'
import { remains } from './remains.js'
import { commands, imageBeside, skipped, stores } from './script.js'
import { type FileCall, type Injection, traced } from './traced.js'

/** How often each fault was tried. */
export type Tried = Readonly<Record<'kills' | 'powerLosses' | 'failedSyncs' | 'fullDisks', number>>

/**
 * A store on the disk is killed, and loses power so many `times`, at each of its system calls. Then each sync fails,
 * and each write finds the disk full. Rejects with what was wrong.
 */
export const faultAtEveryCall = (times: number, seed: number): Promise<Tried> =>
  inDirectory(async (root) => {
    const directory = join(root, 'state')
    const random = seeded(seed)
    const crash = async (calls: ReadonlyArray<FileCall>, what: string): Promise<void> => {
      const chances = [1, 0, ...Array.from({ length: times - 1 }, () => 0.5)]
      for (const chance of chances) {
        const files = remains(calls, () => random() < chance)
        const wrong = await recover(directory, files, acknowledgedIn(calls)).catch((error: unknown) => (error as Error).message)
        if (wrong !== null) throw new Error(`${chance === 1 ? 'a kill' : 'a power loss'} ${what}: ${wrong}`)
      }
    }
    /** Gives the number of runs. */
    const failEach = async (calls: string, error: Injection['error']): Promise<number> => {
      for (let nth = 1; ; nth++) {
        const run = traced(directory, { calls, error, nth })
        if (run.injected.length === 0) return nth - 1
        const mayStop = error === 'EIO' || run.injected.includes('header')
        if (!run.isDone && !mayStop) throw new Error(`${calls} ${nth} found the disk full, and the state stopped`)
        await crash(run.calls, `after ${error} at ${calls} ${nth}`)
      }
    }

    await writeImage(join(root, 'leader'), imageBeside(directory))
    const { calls, isDone } = traced(directory)
    if (!isDone) throw new Error('the state stopped without any fault')
    for (let n = 0; n <= calls.length; n++) await crash(calls.slice(0, n), `after ${n} calls`)
    return {
      kills: calls.length + 1,
      powerLosses: times * (calls.length + 1),
      failedSyncs: (await failEach('fdatasync', 'EIO')) + (await failEach('fsync', 'EIO')),
      fullDisks: (await failEach('pwrite64', 'ENOSPC')) + (await failEach('writev', 'ENOSPC')),
    }
  })

const writeImage = (leader: string, file: string): Promise<void> =>
  withState(leader, async ({ apply, images }) => {
    for (let index = 1; index <= skipped.upTo; index++) await apply(index)
    const image$ = images.pieces$.pipe(map((pieces) => Buffer.concat([...{ [Symbol.iterator]: () => pieces }])))
    writeFileSync(file, await firstValueFrom(image$))
  })

const acknowledgedIn = (calls: ReadonlyArray<FileCall>): number => calls.findLast((call) => call._tag === 'Acknowledged')?.index ?? 0

/** Starts with these files, and goes on to the end of the script. Says what is wrong; null if nothing is. */
const recover = async (directory: string, files: ReadonlyMap<string, Buffer>, acknowledged: number): Promise<string | null> => {
  mkdirSync(directory)
  for (const [name, bytes] of files) writeFileSync(join(directory, name), bytes)
  const checked = checkState(directory)
  let wrong = either.isLeft(checked) ? checked.left.message : null
  if (wrong === null)
    await withState(directory, async ({ state, store, apply }) => {
      const found = store().appliedIndex
      if (found < acknowledged) wrong = `it has ${found} commands, and ${acknowledged} were durable`
      if (digest(store()) !== digest(stores[found]!)) wrong = `it is not the store after ${found} commands`
      for (let index = found + 1; index <= commands.length; index++) await apply(index)
      await finished(state.sync())
      if (digest(store()) !== digest(stores.at(-1)!)) wrong ??= `after ${found} commands it does not go on as it should`
    })
  rmSync(directory, { recursive: true })
  return wrong
}
