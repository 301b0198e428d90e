import type { TraceLine, TraceRun } from '../line.js'
import { configurationAt, configurationEntry, configurationIndex, lastIndex, membersOf, termAt } from './log.js'
import { withDisks } from './membership.js'
import { done, type Done, type ModelServer } from './model.js'
import { must } from './must.js'

/*
 * Not in the paper (docs/inside/divergences.md): servers of several versions run together, and the configuration says
 * what all of them know.
 */

/** The newest version of the cluster that the servers of a trace know. */
const newestVersion = 10

/** A server of an older version is not heard, so every member counts as this one at least. */
const oldestPeerVersion = 9

export const isOfOlderRelease = (run: TraceRun | null): boolean => run !== null && (run.version ?? 1) < oldestPeerVersion

/**
 * With a heartbeat, a leader may append a configuration with the same members and higher versions. In the log of an
 * older release it opens its term for that.
 */
export const versionsRaised = (server: ModelServer, { after }: TraceLine): Done => {
  const { log, role, currentTerm: term, commitIndex, disks, settings, lastRuns, id } = server
  if (role !== 'Leader' || after.last.index === lastIndex(log)) return done()
  const before = configurationAt(log, lastIndex(log))
  const latest = before._tag === 'Simple' ? before : before.new
  if ((latest.version ?? 1) < oldestPeerVersion && termAt(log, lastIndex(log)) !== term)
    return done([], { _tag: 'Entries', from: lastIndex(log) + 1, entries: [{ term, kind: 'noop', command: '' }] })
  must(termAt(log, commitIndex) === term, 'it raises versions before an entry of its own term is committed')
  must(before._tag === 'Simple' && configurationIndex(log) <= commitIndex, 'it raises versions before the last change is done')
  const own = { version: newestVersion, stateMachineVersion: settings.stateMachineVersion }
  const runs = membersOf(before).map((member) => {
    const last = lastRuns.get(member.id)
    return member.id === id ? own : last?.disk === member.incarnation ? last?.run : undefined
  })
  const version = Math.max(before.version ?? 1, oldestPeerVersion, Math.min(...runs.map((run) => run?.version ?? 1)))
  const now = before.stateMachineVersion ?? 1
  const known = settings.holdsVersion ? now : Math.max(now, Math.min(...runs.map((run) => run?.stateMachineVersion ?? 1)))
  const next = { ...withDisks(before, disks), version, ...(known > now && { stateMachineVersion: known }) }
  return done([], { _tag: 'Entries', from: lastIndex(log) + 1, entries: [configurationEntry(next, term)] })
}
