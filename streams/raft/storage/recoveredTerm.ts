import { maxTermLead, type Term, term } from '../../../src/raft/ids.js'

/**
 * The highest term that a recovered cluster keeps as it is. Higher terms come from a stranger, and become this one. The
 * terms stay in order, which is enough for a log that has no second copy. The other servers of the new cluster begin in
 * term 0, and do not follow a server that is more than `maxTermLead` ahead of them in one step.
 */
const maxTermKept = maxTermLead / 2

/** The term that a command of term `t` has after a recovery. */
export const recoveredTerm = (t: Term): Term => term(Math.min(t, maxTermKept))
