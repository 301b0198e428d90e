import type { Incarnation, NodeId } from '../ids.js'
import { type Configuration, expelledIn, incarnationOf, membersOf, versionOf } from '../state/configuration.js'
import { lastRunOf } from '../state/runs.js'
import type { Server } from '../state/server.js'
import { allows } from '../state/version.js'
import { namesText } from './status.js'

/*
 * A data directory that an operator has removed stays out. The entry that removes it says so too, so every later leader
 * knows it. Before cluster version 3 the entry cannot, and only the statuses spread it.
 */

/** The expelled data directories: those in the committed log, and those that are `rumored`. No member is among them. */
export const expelledAt = ({ log, commitIndex }: Server, rumored: ReadonlyArray<Incarnation>): ReadonlyArray<Incarnation> => {
  const committed = log.configurationAt(commitIndex)
  // An operator may add one again.
  const named = [log.configuration, committed].flatMap(membersOf).map(({ incarnation }) => incarnation)
  return [...new Set([...expelledIn(committed), ...rumored])].filter((incarnation) => !named.includes(incarnation))
}

/** Those of `rumored` on which the log is silent: it lists them neither as expelled nor as members. */
export const unrecorded = ({ log, commitIndex }: Server, rumored: ReadonlyArray<Incarnation>): ReadonlyArray<Incarnation> =>
  rumored.filter((one) => {
    const committed = log.configurationAt(commitIndex)
    const isMemberOf = (configuration: Configuration): boolean => membersOf(configuration).some(({ incarnation }) => incarnation === one)
    return !expelledIn(committed).includes(one) && ![log.configuration, committed].every(isMemberOf)
  })

/** True if the entry after this configuration records a removal. */
export const recordsRemovals = (configuration: Configuration): boolean => allows(versionOf(configuration), 'expelled')

/** The data directories that a change removes, but for those with these names. */
export const removedBetween = (before: Configuration, after: Configuration, except: ReadonlyArray<NodeId>): ReadonlyArray<Incarnation> =>
  membersOf(before).flatMap(({ id, incarnation }) =>
    incarnation === null || incarnationOf(after, id) === incarnation || except.includes(id) ? [] : [incarnation],
  )

export const expelledText = (id: NodeId): string =>
  `An operator has removed ${id} from the cluster. To let it join again, start it with an empty data directory.`

/** The warning for an operator whose change from the configuration `before` has removed these data directories. */
export const unrecordedText = ({ id: own, lastRuns }: Server, before: Configuration, removed: ReadonlyArray<Incarnation>): string => {
  const all = membersOf(before)
  const gone = all.filter(({ incarnation }) => incarnation !== null && removed.includes(incarnation))
  const older = all.filter(({ id, incarnation }) => id !== own && !allows(lastRunOf(lastRuns, id, incarnation)?.version ?? 1, 'expelled'))
  const why = older.length === 0 ? 'the upgrade is not complete' : `${namesText(older.map(({ id }) => id))} did not report this release`
  return `The log cannot record that ${namesText(gone.map(({ id }) => id))} must stay out, because ${why}. Stop each process that you remove: another leader may admit it again.`
}
