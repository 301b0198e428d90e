import { type Condition, type ConditionTag, reasonAmong } from '../../src/raft/conditions.js'
import type { ReplicaHealth } from './health.js'

/*
 * The operators' probes need no login, so they quote no key or value of users. The error of a codec, a migration, a
 * state machine or a sink may quote both, and so may a path into the state. No filter can tell which words those are.
 * So a probe gets fixed sentences, and `health()`, `rxraft status` and the log keep the details.
 */

const details = 'The log of the replica has the details.'

/** The conditions whose own sentences quote an error or a path. */
const fixedSentences: Partial<Record<ConditionTag, string>> = {
  Unreadable: 'The codec of this server cannot decode the state, so it answers no read and does not lead.',
  Unwritable: 'The codec of this server cannot write the stored state back without a loss, so it runs no command and hands over.',
}

/** The health of the replica `id` for a route without a login. */
export const openHealthOf = (id: string, health: ReplicaHealth): ReplicaHealth => {
  const conditions = (health.conditions as ReadonlyArray<Condition>).map(openCondition)
  return { ...health, reason: reasonAmong(conditions) ?? openStop(id, health), conditions }
}

/** The message of a failure may come from a user's state machine or storage. */
const openStop = (id: string, { reason }: ReplicaHealth): string | null => {
  const stopped = `${id} has stopped.`
  return reason === null || reason === stopped ? reason : `${stopped} ${details}`
}

const openCondition = ({ _tag, message }: Condition): Condition => {
  const fixed = fixedSentences[_tag]
  return { _tag, message: fixed === undefined ? message : `${fixed} ${details}` }
}
