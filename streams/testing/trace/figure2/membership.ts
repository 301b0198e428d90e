import type { TraceConfiguration, TraceEntry, TraceEventOf, TraceLine, TraceMember } from '../line.js'
import {
  type LogChange,
  configurationAt,
  configurationEntry,
  configurationIndex,
  isMember,
  lastIndex,
  membersOf,
  type Simple,
  termAt,
} from './log.js'
import { done, type Done, type ModelServer } from './model.js'
import { must } from './must.js'

/*
 * §6, "Cluster membership changes". Written from the paper and the thesis, it shares no code with
 * src/raft/rules/membership.ts.
 */

/** A leader appends the new configuration, or refuses the change. */
export const membershipRequested = (
  server: ModelServer,
  { after, at }: TraceLine,
  { change }: TraceEventOf<'MembershipRequested'>,
): Done => {
  const { log, role, currentTerm, commitIndex } = server
  if (after.last.index === lastIndex(log)) return done()
  must(role === 'Leader', 'a server that does not lead appends no configuration')
  must(after.last.index === lastIndex(log) + 1, 'a change of members appends one entry')
  // No change before an entry of the own term is committed; a leader without such an entry may append a no-op.
  if (termAt(log, commitIndex) !== currentTerm) return done([], append(server, { term: currentTerm, kind: 'noop', command: '' }))
  const before = configurationAt(log, lastIndex(log))
  must(before._tag === 'Simple' && configurationIndex(log) <= commitIndex, 'a change of members begins before the last one is done')
  const named = withDisks(server.settings.holdsVersion ? withVersions(before, change) : before, server.disks)
  const next = changed(named, change)
  const votersChanged = only(named, next).length + only(next, named).length
  const { remove = [] } = change
  for (const id of remove) forget(server, id)
  return done([], use(server, votersChanged <= 1 ? next : { _tag: 'Joint', old: named, new: next }, at))
}

/**
 * What a leader does once the latest configuration is committed. It appends the new one of a joint configuration, and
 * steps down if the new one gives it no vote.
 */
export const configurationCommitted = (server: ModelServer, at: number): LogChange | null => {
  const { log, commitIndex, id } = server
  const configuration = configurationAt(log, lastIndex(log))
  if (configurationIndex(log) > commitIndex) return null
  if (configuration._tag === 'Joint') return use(server, configuration.new, at)
  if (!configuration.voters.some((voter) => voter.id === id)) server.role = 'Follower'
  return null
}

/** An answer of a follower that the configuration knows by its name alone says which disk it has. */
export const learnDisk = (server: ModelServer, id: string, disk: string | null): void => {
  const { log, role, disks } = server
  const member = membersOf(configurationAt(log, lastIndex(log))).find((it) => it.id === id)
  if (role !== 'Leader' || disk === null || member === undefined || (member.incarnation ?? null) !== null) return
  const known = disks.get(id)
  if (known !== undefined && known !== disk) server.matchIndex = new Map([...server.matchIndex].filter(([other]) => other !== id))
  server.disks = new Map([...server.disks, [id, disk]])
}

const append = ({ log }: ModelServer, entry: TraceEntry): LogChange => ({ _tag: 'Entries', from: lastIndex(log) + 1, entries: [entry] })

/** Forgets servers that leave. A new server counts as heard now. */
const use = (server: ModelServer, configuration: TraceConfiguration, at: number): LogChange => {
  const stay = (id: string): boolean => isMember(configuration, id)
  server.matchIndex = new Map([...server.matchIndex].filter(([id]) => stay(id)))
  server.disks = new Map([...server.disks].filter(([id]) => stay(id)))
  server.heardAt = new Map(membersOf(configuration).map(({ id }) => [id, server.heardAt.get(id) ?? at]))
  return append(server, configurationEntry(configuration, server.currentTerm))
}

const forget = (server: ModelServer, gone: string): void => {
  server.matchIndex = new Map([...server.matchIndex].filter(([id]) => id !== gone))
  server.disks = new Map([...server.disks].filter(([id]) => id !== gone))
  server.heardAt = new Map([...server.heardAt].filter(([id]) => id !== gone))
}

export const withDisks = (configuration: Simple, disks: ReadonlyMap<string, string>): Simple => {
  const named = (member: TraceMember): TraceMember => ({ ...member, incarnation: member.incarnation ?? disks.get(member.id) ?? null })
  return { ...configuration, voters: configuration.voters.map(named), learners: configuration.learners.map(named) }
}

/** A service may raise the versions by a change. They never go down. */
const withVersions = (before: Simple, { versions }: TraceEventOf<'MembershipRequested'>['change']): Simple => {
  if (versions === undefined) return before
  const { stateMachineVersion } = versions
  const version = Math.max(before.version ?? 1, versions.version)
  return { ...before, version, ...(stateMachineVersion > (before.stateMachineVersion ?? 1) && { stateMachineVersion }) }
}

/** For each member, its state after the change. */
const changed = (
  before: Simple,
  { add = [], promote = [], demote = [], remove = [], mayReturn = false }: TraceEventOf<'MembershipRequested'>['change'],
): Simple => {
  const votes = new Map<string, readonly [member: TraceMember, votes: boolean]>()
  for (const member of before.learners) votes.set(member.id, [member, promote.includes(member.id)])
  for (const member of before.voters) votes.set(member.id, [member, !demote.includes(member.id)])
  for (const id of remove) votes.delete(id)
  for (const { incarnation = null, ...named } of add) votes.set(named.id, [{ ...named, incarnation }, false])
  const sorted = [...votes.values()].sort(([a], [b]) => (a.id < b.id ? -1 : 1))
  const those = (vote: boolean): ReadonlyArray<TraceMember> => sorted.filter(([, votes]) => votes === vote).map(([member]) => member)
  return {
    ...before,
    ...expelled(before, mayReturn ? [] : remove),
    ...removed(before, remove, add),
    voters: those(true),
    learners: those(false),
  }
}

/** From version 3 on, a configuration lists the last 64 disks that were removed for good and have not come back. */
const expelled = (before: Simple, removed: ReadonlyArray<string>): Pick<Simple, 'expelled'> => {
  const disks = new Map(membersOf(before).map(({ id, incarnation }) => [id, incarnation]))
  const stayOut = (before.expelled ?? []).filter((disk) => ![...disks.values()].includes(disk))
  const all = [...stayOut, ...removed.flatMap((id) => disks.get(id) ?? [])]
  return (before.version ?? 1) < 3 || (all.length === 0 && before.expelled === undefined) ? {} : { expelled: all.slice(-64) }
}

/** From version 9 on, it also lists the last 64 names that have left with a known disk, and have not come back. */
const removed = (before: Simple, remove: ReadonlyArray<string>, add: ReadonlyArray<TraceMember>): Pick<Simple, 'removed'> => {
  const leaving = remove.filter((name) => membersOf(before).some(({ id, incarnation = null }) => id === name && incarnation !== null))
  const all = [...(before.removed ?? []), ...leaving].filter((name) => add.every(({ id }) => id !== name))
  return (before.version ?? 1) < 9 || (all.length === 0 && before.removed === undefined) ? {} : { removed: all.slice(-64) }
}

const only = (a: Simple, b: Simple): ReadonlyArray<TraceMember> => a.voters.filter(({ id }) => !b.voters.some((voter) => voter.id === id))
