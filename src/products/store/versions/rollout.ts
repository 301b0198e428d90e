import * as shape from '../format/shape.js'
import { isWritable, supports } from '../../../values/formats.js'

/*
 * The rollout of a new version of the application. Each stage is in the log, so every member knows it, and a new leader
 * goes on from it. Only `Raise` cannot be taken back: before it, the former code may return at any stage.
 *
 *   Waiting → (Ready) → Trying → Migrating → Raise
 *                         └──────────┴─────→ Failed
 */

/** How far the activation of a version is. */
export type Stage =
  /** These members have older code, or have been silent for ten seconds. */
  | { readonly _tag: 'Waiting'; readonly version: number; readonly members: ReadonlyArray<string> }
  /** Every member has the code, and the activation is manual. */
  | { readonly _tag: 'Ready'; readonly version: number }
  /** These members still try the migration, one after another. Commands go on. */
  | { readonly _tag: 'Trying'; readonly version: number; readonly members: ReadonlyArray<string> }
  /** These members still migrate the last state of the former version. Commands wait. */
  | { readonly _tag: 'Migrating'; readonly version: number; readonly members: ReadonlyArray<string> }
  /** The migration has failed at this member, or has given another state than at `other`. The former version stays. */
  | { readonly _tag: 'Failed'; readonly version: number; readonly member: string; readonly problem: string; readonly other?: string }

const ofMembers = { version: shape.number, members: shape.readonlyArray(shape.string) }
const Stage: shape.Shape<Stage> = shape.union([
  shape.type({ _tag: shape.literal('Waiting'), ...ofMembers }),
  shape.type({ _tag: shape.literal('Ready'), version: shape.number }),
  shape.type({ _tag: shape.literal('Trying'), ...ofMembers }),
  shape.type({ _tag: shape.literal('Migrating'), ...ofMembers }),
  shape.intersection([
    shape.type({ _tag: shape.literal('Failed'), version: shape.number, member: shape.string, problem: shape.string }),
    shape.partial({ other: shape.string }),
  ]),
])

/** The stage, and the index at which it began. `result` is that of the first member that has passed `Migrating`. */
export const Rollout = shape.intersection([
  shape.type({ stage: shape.nullable(Stage), since: shape.number }),
  shape.partial({ result: shape.type({ member: shape.string, hash: shape.number }) }),
])
export type Rollout = shape.TypeOf<typeof Rollout>

export const noRollout: Rollout = { stage: null, since: 0 }

/** A command may reach the log late, or twice. It counts only during the stage that began at `since`. */
export const RolloutCommand = shape.union([
  shape.type({ _tag: shape.literal('Enter'), since: shape.number, stage: shape.nullable(Stage) }),
  shape.intersection([
    shape.type({ _tag: shape.literal('Passed'), since: shape.number, member: shape.string }),
    shape.partial({ hash: shape.number }),
  ]),
])
export type RolloutCommand = shape.TypeOf<typeof RolloutCommand>

export const isInProgress = (stage: Stage | null): stage is Extract<Stage, { readonly _tag: 'Trying' | 'Migrating' }> =>
  stage?._tag === 'Trying' || stage?._tag === 'Migrating'

export const applyRollout = (rollout: Rollout, command: RolloutCommand, index: number, active: number): Rollout => {
  const { stage, since, result } = rollout
  if (command.since !== since) return rollout
  if (command._tag === 'Enter') return (command.stage?.version ?? Infinity) > active ? { stage: command.stage, since: index } : rollout
  if (!isInProgress(stage)) return rollout
  const { member, hash } = command
  const passed: Rollout = { ...rollout, stage: { ...stage, members: stage.members.filter((id) => id !== member) } }
  if (hash === undefined || hash === result?.hash) return passed
  if (result === undefined) return { ...passed, result: { member, hash } }
  const problem = `It gives another state than at ${result.member}. The two may run different code. ${purityAdvice}`
  return { stage: { _tag: 'Failed', version: stage.version, member, problem, other: result.member }, since: index }
}

export const purityAdvice = 'A migration must not read the clock, random numbers or anything else but its argument.'

/**
 * True if this member is to run the migration now. It may fill the heap, so at first only one member runs it at a time.
 */
export const isTurnOf = (member: string, { rollout: { stage }, logFormat }: RolloutStatus): boolean =>
  isWritable({ logFormat }) &&
  isInProgress(stage) &&
  (stage._tag === 'Trying' ? stage.members[0] === member : stage.members.includes(member))

/** The order of the turns. If the migration ends a process, that costs no election. */
export const leaderLast = (members: ReadonlyArray<string>, leader: string | null): ReadonlyArray<string> => [
  ...members.filter((id) => id !== leader),
  ...members.filter((id) => id === leader),
]

interface RolloutStatus {
  readonly rollout: Rollout
  readonly logFormat: number
}

/** True while the log reduces no command. Older releases know no such pause, so it needs format 3. */
export const isPaused = ({ rollout, logFormat }: RolloutStatus): boolean =>
  rollout.stage?._tag === 'Migrating' && supports({ logFormat }, 'trials')

/**
 * True if the log can change to this format now. From format 4 on a rollout outlives the change. Its last trial and its
 * `Raise` must run under the same rules, so no format comes between them.
 */
export const mayRaiseFormat = (status: RolloutStatus, logFormat: number): boolean =>
  logFormat > status.logFormat && !(supports(status, 'changes') && isPaused(status))

/** The leader's view of the members and their code. */
export interface Deployment {
  readonly leader: string
  readonly active: number
  readonly isManual: boolean
  /** The members that count, each with the version of its code. */
  readonly members: ReadonlyArray<{ readonly id: string; readonly version: number; readonly isAbsent: boolean }>
  /** The members without a vote. They may pass a trial without agreeing with its result. */
  readonly learners: ReadonlyArray<string>
}

export type Move = RolloutCommand | { readonly _tag: 'Raise'; readonly since: number; readonly version: number; readonly hash?: number }

/** The next move of the leader; null if it waits. */
export const nextMove = ({ stage, since, result }: Rollout, deployment: Deployment): Move | null => {
  const { leader, active, isManual, members, learners } = deployment
  const triers = members.map(({ id }) => id)
  const enter = (next: Stage | null): Move | null =>
    JSON.stringify(next) === JSON.stringify(stage) ? null : { _tag: 'Enter', since, stage: next }
  const version = Math.min(...members.map((member) => member.version).filter((known) => known > active))
  if (version === Infinity) return enter(null)
  const missing = members.filter((member) => member.version < version || member.isAbsent).map(({ id }) => id)
  if (missing.length > 0) return enter({ _tag: 'Waiting', version, members: missing })
  const canTry = (id: string): boolean => triers.includes(id)
  if (stage?.version === version && stage._tag === 'Failed' && canTry(stage.member)) return null
  if (stage?.version !== version || !isInProgress(stage))
    return enter(isManual ? { _tag: 'Ready', version } : { _tag: 'Trying', version, members: leaderLast(triers, leader) })
  const busy = stage.members.filter(canTry)
  if (stage._tag === 'Trying') {
    if (busy.length === 0) return enter({ _tag: 'Migrating', version, members: triers })
    // The others wait for the turn of the first one, which may be gone.
    return busy[0] === stage.members[0] ? null : { _tag: 'Passed', since, member: stage.members[0]! }
  }
  // Commands wait now, and a slow minority must not make that longer.
  if (busy.includes(leader) || 2 * busy.length >= triers.length) return null
  // A voter with another result stops, so a majority of the voters must have agreed.
  const votes = (id: string): boolean => !learners.includes(id)
  if (busy.some(votes) && 2 * busy.filter(votes).length >= triers.filter(votes).length) return null
  return { _tag: 'Raise', since, version, ...(result && { hash: result.hash }) }
}

/** A message for operators. */
export const describeStage = (stage: Stage, active: number): string => {
  const next = `version ${stage.version}`
  switch (stage._tag) {
    case 'Waiting':
      return `The activation of ${next} waits for ${stage.members.join(', ')}: start the new code there. Version ${active} stays active.`
    case 'Ready':
      return `Every member has ${next}, and its activation is manual: call \`activate()\`. Version ${active} stays active.`
    case 'Trying':
      return `The migration to ${next} is being tried${at(stage.members)}. Commands go on.`
    case 'Migrating':
      return `The state is being migrated to ${next}${at(stage.members)}. Commands wait.`
    case 'Failed':
      return (
        `The migration to ${next} failed at ${stage.member}, so version ${active} stays active. ` +
        `Deploy fixed code, or the former code. ${stage.problem}`
      )
  }
}

const at = (members: ReadonlyArray<string>): string => (members.length === 0 ? '' : ` at ${members.join(', ')}`)
