import { crc32 } from '../../src/crc32.js'
import { clockCount, countsPerMs } from '../../src/raft/clockCount.js'
import { maxClockTerm, maxTermLead, type Term, term } from '../../src/raft/ids.js'
import { wallNowOf } from '../base/time/clock.js'
import { defaultClock } from '../base/time/defaultClock.js'
import { utf8 } from '../wire/codec.js'

/**
 * The highest term that a recovered cluster keeps as it is. Higher terms come from a stranger, and become this one. The
 * terms stay in order, which is enough for a log that has no second copy. The other servers of the new cluster begin in
 * term 0, and must find its term credible.
 */
const maxTermKept = maxClockTerm + maxTermLead / 2

/** The term to which a recovery of a cluster before version 9 has lowered them. Logs still have it. */
const formerMaxTermKept = maxTermLead / 2

/** The term that a command of term `t` has after a recovery. */
export const recoveredTerm = (t: Term): Term => term(Math.min(t, maxTermKept))

/** True if one entry may have both terms. A recovery lowers high terms in the log, but not in states and positions. */
export const mayBeSameTerm = (a: number, b: number): boolean => a === b || [maxTermKept, formerMaxTermKept].includes(Math.min(a, b))

/** A cluster holds no 250,000 elections after one of its backups. The new name adds less than `spread`. */
const leap = { least: 2 ** 30, spread: 1_000_000 }

/**
 * The term in which a cluster begins that continues a copy of a log. The old cluster has gone on from there, and so may
 * other copies. A term from the clock is above all of theirs, so fencing tokens rise. Without a clock that is ahead,
 * the term leaps. It also depends on the new cluster's random name, so an index and a term still name only one entry
 * (§5.3).
 */
export const termOfNewHistory = (last: Term, name: string, wallMs = wallNowOf(defaultClock)()): Term => {
  const [kept, chance] = [recoveredTerm(last), crc32(utf8.encode(name))]
  const ofClock = clockCount(wallMs)
  return term(ofClock > kept ? ofClock + (chance % countsPerMs) : kept + leap.least + (chance % leap.spread))
}
