import { warn } from '../../base/warn.js'

/** A stream of a test has subscribed to a promise. */
export interface Wait {
  /** The name of the stream, such as `n1 job`. */
  readonly stream: string
  /** The number of operators after the promise. It tells the places in one pipe apart. */
  readonly depth: number
  readonly at: number
  /** `Bypassed`: the promise is pending, but the stream has emitted in a later millisecond, as with `takeUntil`. */
  status: 'Blocked' | 'Bypassed' | 'Settled'
}

/** The name of the row that waits, without its server. */
export const rowOf = ({ stream }: Wait): string => stream.replace(/^n\d+ /, '')

const placeInPipe = (wait: Wait): string => `${rowOf(wait)} ${wait.depth}`

/** The waits at places that no server has ever got past. */
export const hangsAmong = (waits: ReadonlyArray<Wait>, placeOf = placeInPipe): ReadonlyArray<Wait> => {
  const passed = new Set(waits.filter(({ status }) => status !== 'Blocked').map(placeOf))
  return waits.filter((wait) => !passed.has(placeOf(wait)))
}

export const useAwaited = 'A promise does not resolve in a synchronous test: await marblesAsync or searchMarblesAsync.'

/** The sentence for a row that hangs in a synchronous test. */
export const printWait = ({ stream, at }: Wait): string =>
  `The row ${stream} waits for a promise at ${at} ms, so it cannot be checked. ${useAwaited}`

/** The first hang that a synchronous rule has read. Other waits only cause a warning, because they may not matter. */
export const checkWaitsUnderRule = (waits: ReadonlyArray<Wait>): Wait | undefined => {
  const [hang] = hangsAmong(waits)
  if (hang === undefined && waits[0] !== undefined)
    warn(`The row ${rowOf(waits[0])} goes on beside a promise, so the rule may have missed values. ${useAwaited}`)
  return hang
}
