import type { CheckOf } from './checker.js'
import { Moved } from './moved.js'

/**
 * I10: lastApplied ≤ applyingIndex ≤ commitIndex ≤ lastIndex: the state machine answers only for commands that it
 * received, and receives only committed ones. A snapshot covers only commands that the state machine received, except a
 * leader's snapshot, which replaces the whole log (§7). A server that doubts its entries installs that
 * snapshot although its log has the last included entry. It keeps all later entries (Figure 13, 6).
 *
 * @example
 * server.inspect$.pipe(checking(inOrder)).subscribe(({ message }) => alarm(message))
 * // n1: 0 4 5 3 6, where commitIndex 3 is below applyingIndex 5
 */
export const inOrder: CheckOf = () => ({
  name: 'snapshot and lastApplied ≤ applyingIndex ≤ commitIndex ≤ lastIndex',
  moved: Moved.started | Moved.log | Moved.commitIndex | Moved.applied,
  see: ({ before, after: { id, log, lastApplied, applyingIndex, commitIndex } }) => {
    const { base, lastIndex } = log
    const inOrder = lastApplied <= applyingIndex && applyingIndex <= commitIndex && commitIndex <= lastIndex && base.index <= commitIndex
    const keepsSuffix = before.log.termAt(base.index) === base.term && before.log.lastIndex === lastIndex
    const isInstalledInDoubt = before.isInDoubt === true && before.snapshots.receiving?.base === base && keepsSuffix
    const ownSnapshot = base === before.log.base || base.index === lastIndex || isInstalledInDoubt || base.index <= applyingIndex
    return inOrder && ownSnapshot ? null : `${id}: ${[base.index, lastApplied, applyingIndex, commitIndex, lastIndex].join(' ')}`
  },
})
