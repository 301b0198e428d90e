import { seededRandom, Lives, type LivesOptions, type Script } from '../lives.js'

/* Ends the run of a server at each call to its disk, one after another. It does not use jest. */

/** How a run ends. After each end the server starts again, and writes the rest of its script. */
export const endings = ['is killed', 'loses power', 'is killed, and loses power some calls later', 'cannot sync, and loses power'] as const
export type Ending = (typeof endings)[number]

export interface EveryCallOptions extends LivesOptions {
  /** How often each call is tried. Each time the disk keeps other parts of what was not synced. Default once. */
  readonly times?: number
}

const never = new Promise<never>(() => undefined)

/** Ends a run at this call, or at this sync. True if all was written before. */
const endAt = async (lives: Lives, ending: Ending, call: number, random: () => number): Promise<boolean> => {
  const { disk } = lives
  const fails = ending === 'cannot sync, and loses power'
  if (fails) disk.failSync(call)
  await lives.live(fails ? never : disk.stopAfter(call))
  const { complete } = lives
  if (ending === 'is killed, and loses power some calls later') {
    disk.kill()
    await lives.live(disk.stopAfter(40))
  }
  if (ending === 'is killed') disk.kill()
  else disk.losePower(random)
  await lives.finish()
  return complete
}

/**
 * Writes the script again and again. Each run ends one call later, or one sync later, until one ends after the whole
 * script. Returns the number of runs. It throws if a server does not find what it acknowledged, and says at which call.
 */
export const endAtEveryCall = async (script: Script, ending: Ending, { times = 1, ...options }: EveryCallOptions = {}): Promise<number> => {
  let call = 0
  for (let complete = false; !complete;) {
    call++
    for (let time = 0; time < times; time++) {
      try {
        complete = await endAt(await Lives.of(script, options), ending, call, seededRandom(call * times + time))
      } catch (cause) {
        const where = `call ${call}, time ${time + 1} of ${times}, O_DSYNC: ${options.dsync === true}`
        throw new Error(`The server ${ending} at ${where}: ${String(cause)}`, { cause })
      }
    }
  }
  return call * times
}
