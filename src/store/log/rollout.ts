import * as t from 'io-ts'
import { supports } from './formats.js'

/*
 * The way of a new version into force. Each stage is in the log, so every member knows it, and a new leader goes on
 * from it. Only `Raise` cannot be taken back: before it, the former code may return at any stage.
 *
 *   Waiting → (Ready) → Trying → Migrating → Raise
 *                         └──────────┴─────→ Failed
 */

/** How far the activation of a version is. */
export type Stage =
  /** These members have older code, or do not answer. */
  | { readonly _tag: 'Waiting'; readonly version: number; readonly members: ReadonlyArray<string> }
  /** Every member has the code, and the activation is manual. */
  | { readonly _tag: 'Ready'; readonly version: number }
  /** These members still try the migration. Commands go on. */
  | { readonly _tag: 'Trying'; readonly version: number; readonly members: ReadonlyArray<string> }
  /** These members still migrate the last state of the former version. Commands wait. */
  | { readonly _tag: 'Migrating'; readonly version: number; readonly members: ReadonlyArray<string> }
  /** The migration has failed at this member. The former version stays. */
  | { readonly _tag: 'Failed'; readonly version: number; readonly member: string; readonly problem: string }

const ofMembers = { version: t.number, members: t.readonlyArray(t.string) }
const Stage: t.Type<Stage | null> = t.union([
  t.type({ _tag: t.literal('Waiting'), ...ofMembers }),
  t.type({ _tag: t.literal('Ready'), version: t.number }),
  t.type({ _tag: t.literal('Trying'), ...ofMembers }),
  t.type({ _tag: t.literal('Migrating'), ...ofMembers }),
  t.type({ _tag: t.literal('Failed'), version: t.number, member: t.string, problem: t.string }),
  t.null,
])

/** The stage, and the index at which it began. */
export const Rollout = t.type({ stage: Stage, since: t.number })
export type Rollout = t.TypeOf<typeof Rollout>

export const noRollout: Rollout = { stage: null, since: 0 }

/** A command may reach the log late, or twice. It counts only during the stage that began at `since`. */
export const RolloutCommand = t.union([
  t.type({ _tag: t.literal('Enter'), since: t.number, stage: Stage }),
  t.type({ _tag: t.literal('Passed'), since: t.number, member: t.string }),
])
export type RolloutCommand = t.TypeOf<typeof RolloutCommand>

export const isInProgress = (stage: Stage | null): stage is Extract<Stage, { readonly _tag: 'Trying' | 'Migrating' }> =>
  stage?._tag === 'Trying' || stage?._tag === 'Migrating'

export const applyRollout = (rollout: Rollout, command: RolloutCommand, index: number, active: number): Rollout => {
  const { stage, since } = rollout
  if (command.since !== since) return rollout
  if (command._tag === 'Enter') return (command.stage?.version ?? Infinity) > active ? { stage: command.stage, since: index } : rollout
  return isInProgress(stage) ? { since, stage: { ...stage, members: stage.members.filter((id) => id !== command.member) } } : rollout
}

/** True while the log reduces no command. Older releases know no such pause, so it needs format 3. */
export const isPaused = ({ rollout, logFormat }: { readonly rollout: Rollout; readonly logFormat: number }): boolean =>
  rollout.stage?._tag === 'Migrating' && supports({ logFormat }, 'trials')

/** What a leader knows. */
export interface Deployment {
  readonly leader: string
  readonly active: number
  readonly isManual: boolean
  /** The members that count, each with the version of its code. An older release cannot try a migration. */
  readonly members: ReadonlyArray<{ readonly id: string; readonly version: number; readonly isAble: boolean; readonly canTry: boolean }>
  /** Those of them that it asks to try one. A former leader may have asked others, whose trials count too. */
  readonly triers: ReadonlyArray<string>
}

export type Move = RolloutCommand | { readonly _tag: 'Raise'; readonly since: number; readonly version: number }

/** The next move of the leader; null if it waits. */
export const nextMove = ({ stage, since }: Rollout, { leader, active, isManual, members, triers }: Deployment): Move | null => {
  const enter = (next: Stage | null): Move | null =>
    JSON.stringify(next) === JSON.stringify(stage) ? null : { _tag: 'Enter', since, stage: next }
  const version = Math.min(...members.map((member) => member.version).filter((known) => known > active))
  if (version === Infinity) return enter(null)
  const missing = members.filter((member) => member.version < version || !member.isAble).map(({ id }) => id)
  if (missing.length > 0) return enter({ _tag: 'Waiting', version, members: missing })
  const canTry = (id: string): boolean => members.some((member) => member.id === id && member.canTry)
  if (stage?.version === version && stage._tag === 'Failed' && canTry(stage.member)) return null
  if (stage?.version !== version || !isInProgress(stage))
    return enter(isManual ? { _tag: 'Ready', version } : { _tag: 'Trying', version, members: triers })
  const busy = stage.members.filter(canTry)
  if (stage._tag === 'Trying') return busy.length === 0 ? enter({ _tag: 'Migrating', version, members: triers }) : null
  // Commands wait now, and a slow minority must not make that longer.
  return busy.includes(leader) || 2 * busy.length >= triers.length ? null : { _tag: 'Raise', since, version }
}

/** A stage for people. */
export const sentenceOf = (stage: Stage, active: number): string => {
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
        `Deploy mended code, or the former code. ${stage.problem}`
      )
  }
}

const at = (members: ReadonlyArray<string>): string => (members.length === 0 ? '' : ` at ${members.join(', ')}`)
