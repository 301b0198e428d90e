import { type HashCheck, isSameReplica, type ReplicaName } from '../../service/hashCheck/hashCheck.js'
import * as shape from '../format/shape.js'

/*
 * An entry that ran code of the application needs that code at each replay, until a snapshot has replaced it. Such are
 * a migration, and a batch of a former format. Each member tells the log when it has that snapshot, so that every
 * server can say when the code may go.
 */

const Members = shape.readonlyArray(shape.string)

/** The code that the entries up to the log index `since` need. */
export const CodeInLogs = shape.type({
  since: shape.number,
  /** The versions whose migrations they need. */
  versions: shape.readonlyArray(shape.number),
  /** True if they include batches of a former format, whose replay runs reducers. */
  reducers: shape.boolean,
  /** The members that have their snapshot. Null once all had it: a later member begins with a snapshot. */
  saved: shape.nullable(Members),
})
export type CodeInLogs = shape.TypeOf<typeof CodeInLogs>

/** `member` has its snapshot, and knows these `members`. It counts only for the code of `since`. */
export const Saved = shape.type({ _tag: shape.literal('Saved'), since: shape.number, member: shape.string, members: Members })
export type Saved = shape.TypeOf<typeof Saved>

/** A member with an empty disk is another one: it may have got the entries again. */
export const nameOf = ({ id, incarnation }: ReplicaName): string => `${id} ${incarnation ?? ''}`

/**
 * True if the log has left format 3 without the hash of this replica, whose own reducers may have given it another
 * state. It sends `Saved` only after its report. Until then, each later hash check makes this true again.
 */
export const isUnverified = (
  { codeInLogs, hashCheck }: { readonly codeInLogs: CodeInLogs | null; readonly hashCheck: HashCheck | null },
  self: ReplicaName,
): boolean =>
  codeInLogs?.reducers === true &&
  codeInLogs.saved?.includes(nameOf(self)) === false &&
  hashCheck?.replicas.some((one) => isSameReplica(one, self) && !one.hasReported) === true

/** The versions after `from`, up to `to`. */
export const versionsAfter = (from: number, to: number): ReadonlyArray<number> => Array.from({ length: to - from }, (_, i) => from + 1 + i)

/** After the last entry of a former format. Its log may have any migration. */
export const ofFormerFormat = (since: number, version: number): CodeInLogs => ({
  since,
  versions: versionsAfter(1, version),
  reducers: true,
  saved: [],
})

/** After a `Raise`. What some member still needs stays. */
export const withMigrations = (former: CodeInLogs | null, since: number, versions: ReadonlyArray<number>): CodeInLogs => {
  const needed = former?.saved === null ? null : former
  return { since, versions: [...(needed?.versions ?? []), ...versions], reducers: needed?.reducers ?? false, saved: [] }
}

export const applySaved = (code: CodeInLogs | null, { since, member, members }: Saved): CodeInLogs | null => {
  if (code?.since !== since || code.saved === null) return code
  const saved = [...new Set([...code.saved, member])]
  return { ...code, saved: members.every((one) => saved.includes(one)) ? null : saved }
}

/** The entry that reports the snapshot of a member. It is repeated if the last member without one was removed. */
export const reportOf = (code: CodeInLogs | null, member: string, members: ReadonlyArray<string>): Saved | null => {
  const { since = 0, saved = null } = code ?? {}
  if (saved === null) return null
  return saved.includes(member) && members.some((one) => !saved.includes(one)) ? null : { _tag: 'Saved', since, member, members }
}
