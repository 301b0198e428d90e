import { setImmediate as nextTask } from 'node:timers/promises'
import { setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'

setFlagsFromString('--expose-gc')
const gc = runInNewContext('gc') as () => void

/** Collects garbage after the present task, until whose end a `WeakRef` keeps its target. */
export const collect = (): Promise<void> => nextTask().then(() => gc())

/** The engine may hold an object for a moment, as while it compiles. A leak outlasts all collections. */
export const collectUntil = async (isFreed: () => boolean, pause?: () => Promise<void>): Promise<void> => {
  for (let tries = 0; tries < 50; tries++) {
    await pause?.()
    await collect()
    if (isFreed()) return
  }
}
