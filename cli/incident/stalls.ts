import { lookEveryMs } from '../../streams/base/time/loopWatch.js'
import type { Stall } from '../../streams/replica/recorder/eventLoop.js'
import { type Fact, slowMs } from './facts.js'
import type { Happened } from './timeline.js'
import { printable } from '../../streams/base/text/printable.js'

/** A stall, with what took most of its time. */
export const factOf = (stall: Stall): Fact => ({ _tag: 'Paused', forMs: stall.forMs, cause: printable(causeOf(stall)) })

const causeOf = ({ forMs, gcMs, cpuMs, culprit, suspects }: Stall): string => {
  if (gcMs >= forMs / 2) return `the garbage collector paused it${culprit === undefined ? '' : ` in ${culprit}`}`
  const isBusy = cpuMs >= forMs / 2
  const idle = 'its process was suspended, had no processor, or waited in a synchronous call'
  if (culprit !== undefined) return isBusy ? `${culprit} blocked the event loop` : `${idle} in ${culprit}`
  const cause = isBusy ? 'code in its process blocked the event loop' : idle
  return suspects === undefined ? cause : `${cause} while ${suspects.join(' and ')} ran`
}

/**
 * A process that stands still sees the end of a write and the answer of a peer late. Neither was slow then. A stall
 * counts from the time at which a timer was due, so it may have begun earlier.
 */
export const withoutEffectsOfStalls = (happened: ReadonlyArray<Happened>): ReadonlyArray<Happened> => {
  const stalls = happened.flatMap(({ id, at, fact }) =>
    fact._tag === 'Paused' ? [{ id, from: at - fact.forMs - lookEveryMs, until: at }] : [],
  )
  return happened.filter(({ id, at, fact }) => {
    if (fact._tag !== 'SlowDisk' && fact._tag !== 'SlowAnswer') return true
    const from = at - fact.forMs
    let [stalledMs, reached] = [0, from]
    for (const stall of stalls) {
      if (stall.id !== id || stall.until <= reached || stall.from >= at) continue
      stalledMs += Math.min(at, stall.until) - Math.max(reached, stall.from)
      reached = Math.min(at, stall.until)
    }
    return fact.forMs - stalledMs > slowMs
  })
}
