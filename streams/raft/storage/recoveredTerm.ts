import { crc32 } from '../../../src/crc32.js'
import { maxTermLead, type Term, term } from '../../../src/raft/ids.js'
import { utf8 } from '../wire/codec.js'

/**
 * The highest term that a recovered cluster keeps as it is. Higher terms come from a stranger, and become this one. The
 * terms stay in order, which is enough for a log that has no second copy. The other servers of the new cluster begin in
 * term 0, and do not follow a server that is more than `maxTermLead` ahead of them in one step.
 */
const maxTermKept = maxTermLead / 2

/** The term that a command of term `t` has after a recovery. */
export const recoveredTerm = (t: Term): Term => term(Math.min(t, maxTermKept))

/** A cluster does not hold so many elections while one of its servers is away, or after one of its backups. */
const leap = 1_000_000

/**
 * The term in which a cluster begins that continues a copy of a log. The old cluster has gone on from there, and so may
 * other copies. The term is far ahead, and depends on the new cluster's random name. So an index and a term still name
 * only one entry (§5.3).
 */
export const termOfNewHistory = (last: Term, name: string): Term => term(recoveredTerm(last) + leap + (crc32(utf8.encode(name)) % leap))
