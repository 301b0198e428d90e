import { fixedVotersAmong } from '../../src/raft/autopilot/healing.js'
import { namesText } from '../../src/raft/autopilot/status.js'
import type { Status } from '../../streams/replica/admin/protocol.js'

/* What the answers of the replicas mean for their operator. Each function takes the answers, with the newest first. */

type Answers = ReadonlyArray<
  Pick<Status, 'conditions' | 'id' | 'term' | 'leader' | 'voters' | 'options'> & Partial<Pick<Status, 'activation' | 'learners'>>
>

export const adviceOn = (answers: Answers): ReadonlyArray<string> => [
  ...twoClusters(answers),
  ...silentFixedVoters(answers),
  ...silentLearners(answers),
  ...delayingNonVoters(answers),
]

/** A former leader of the same cluster steps down within an election timeout. */
export const twoClusters = (answers: Answers): ReadonlyArray<string> => {
  const leaders = [...new Set(answers.flatMap(({ id, leader }) => (leader === id ? [id] : [])))]
  if (leaders.length < 2) return []
  return [
    `${namesText(leaders)} each lead. If that stays so, they are different clusters, and each takes writes of its own. ` +
      'After a restore, stop all replicas but the restored one, and move their data aside.',
  ]
}

/** Healing demotes other silent voters by itself, so the operator may wait in vain for these. */
const silentFixedVoters = (answers: Answers): ReadonlyArray<string> => {
  const { voters = [], options } = answers.find(({ leader, id }) => leader === id) ?? answers[0] ?? {}
  if (voters.length <= 3 || options?.heals !== true) return []
  const fixedVoters = fixedVotersAmong(options.peers)
  const silent = fixedVoters.filter((name) => voters.includes(name) && !answers.some(({ id }) => id === name))
  if (silent.length === 0) return []
  return [
    `No answer comes from ${namesText(silent)}. The first three names of \`peers\` in alphabetical order (${namesText(fixedVoters)}) ` +
      'are never demoted: to shrink the cluster, keep these running, and stop others one at a time.',
  ]
}

/** Healing waits a day before it removes a learner, because that may only be restarting. */
const silentLearners = (answers: Answers): ReadonlyArray<string> => {
  const { learners = [] } = answers.find(({ leader, id }) => leader === id) ?? {}
  return learners
    .filter((name) => !answers.some(({ id }) => id === name))
    .map((name) => `The learner ${name} does not answer. If it is gone for good, remove it: \`rxraft member remove ${name}\`.`)
}

/** A second service is deployed apart from the application, so its operator may not think of it. */
const delayingNonVoters = (answers: Answers): ReadonlyArray<string> => {
  const { _tag, members = [] } = answers[0]?.activation ?? {}
  const ids = answers.filter(({ id, options }) => options?.mayVote === false && members.includes(id)).map(({ id }) => id)
  if (_tag !== 'Waiting' || ids.length === 0) return []
  return [`A service without a vote delays the next version: deploy that version at ${namesText(ids)} too, or stop that service.`]
}

/** The sentence for a cluster without a leader. A replica that has never had data has the term 0. */
export const whyNoLeader = (answers: Answers): string => {
  const founders = answers.filter(({ id, options }) => options?.peers.includes(id))
  const areAllEmpty = founders.length === founders[0]?.options?.peers.length && answers.every(({ term }) => term === 0)
  return areAllEmpty && founders.some(({ options }) => options?.mayFound === false)
    ? 'All founders are empty. If this cluster is NEW, run `rxraft found` once. If it had data, mount its volumes, or restore a backup.'
    : (slowElection(answers) ?? 'No leader is known: check that a majority of the replicas runs, and that they reach each other.')
}

/** Null unless a majority answers, and has slow writes among it. */
const slowElection = (answers: Answers): string | null => {
  const slow = answers.flatMap(({ conditions }) => conditions).find(({ _tag }) => _tag === 'SlowDisk' || _tag === 'BusyThreadPool')
  const hasMajority = answers.some(({ voters }) => 2 * answers.filter(({ id }) => voters.includes(id)).length > voters.length)
  return slow !== undefined && hasMajority ? `No leader is known yet, and each vote waits for a slow write. ${slow.message}` : null
}
