import type { Decisions } from '../decision.js'
import {
  type Configuration,
  incarnationOf,
  membersOf,
  type Simple,
  stateMachineVersionOf,
  versionOf,
  withIncarnations,
} from '../state/configuration.js'
import { raised } from '../state/membershipChange.js'
import { lastRunOf } from '../state/runs.js'
import type { LeaderDraft } from '../state/server.js'
import { commonVersions, isRaised, newestVersion, type Versions } from '../state/version.js'
import { appendConfiguration, fitsInLog, openTerm, tooEarly } from './membership.js'
import { scheduleFlush, transferInProgress } from './shared.js'

/**
 * Servers are replaced one after another, so builds of several versions run together for a while. Each server announces
 * the versions that it knows with its run. Once all members know newer ones than the configuration has, the leader
 * appends a configuration with them (docs/inside/design.md). They never go down.
 */

/** True if there is nothing to raise, and no data directory to record. Each heartbeat asks this. */
export const areNewest = ({ log: { configuration }, settings, incarnation }: LeaderDraft): boolean =>
  versionOf(configuration) === newestVersion &&
  stateMachineVersionOf(configuration) === settings.stateMachineVersion &&
  (incarnation === null || !hasAnonymousLearner(configuration))

const hasAnonymousLearner = (configuration: Configuration): boolean =>
  configuration._tag === 'Simple' && configuration.learners.some(({ incarnation }) => incarnation === null)

/**
 * A change of versions begins under the same conditions as a change of members (§6). Commands may wait for the raise of
 * an older log, so its leader does not wait for a command to open the term.
 */
export const raiseVersions = (leader: LeaderDraft): Decisions => {
  const { configuration } = leader.log
  if (transferInProgress(leader) !== null) return []
  if (configuration._tag === 'Joint' || tooEarly(leader) !== null) return isRaised(versionOf(configuration)) ? [] : openTerm(leader)
  const common = commonVersions(versionsOfAll(leader))
  const next = raised(
    withLearned(leader, configuration),
    leader.settings.holdsVersion === true ? { ...common, stateMachineVersion: 1 } : common,
  )
  if (next === configuration || !fitsInLog(leader, next)) return []
  appendConfiguration(leader, next)
  return [scheduleFlush]
}

/**
 * The versions of each member. One that has not reported its run counts as the oldest. Storages without incarnations
 * have no runs to report: then all servers count as the leader's build, and an older one stops at the configuration.
 */
export const versionsOfAll = ({
  id,
  incarnation,
  log,
  lastRuns,
  settings: { stateMachineVersion },
}: LeaderDraft): ReadonlyArray<Versions> =>
  membersOf(log.configuration).map((member) =>
    member.id === id || incarnation === null
      ? { version: newestVersion, stateMachineVersion }
      : (lastRunOf(lastRuns, member.id, member.incarnation) ?? {}),
  )

/**
 * A learner that was added by its name alone has reported its data directory by now. Its run counts once the
 * configuration names that.
 */
const withLearned = ({ role: { followers } }: LeaderDraft, configuration: Simple): Simple =>
  followers.some(({ id, incarnation }) => incarnation !== null && incarnationOf(configuration, id) === null)
    ? (withIncarnations(configuration, followers) as Simple)
    : configuration
