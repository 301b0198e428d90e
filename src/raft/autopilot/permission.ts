import * as t from 'io-ts'
import { NodeId } from '../ids.js'
import { addressText } from '../state/address.js'
import { decideBootstrap } from './bootstrap.js'
import { nameAt } from './byName.js'
import { heardWithin } from './discovery.js'
import { type AutopilotSettings, type AutopilotState, statusOf } from './state.js'
import { recentMs } from './timing.js'

/*
 * Only an operator can tell a first deployment from lost volumes, and says so with `rxraft found`. That permits one
 * founding, whose identity is made of the founders' present data directories. So the permission cannot outlast them.
 */

/** What `rxraft found` meets at a replica. */
export const Chance = t.union([
  /** `through` has data, so there is nothing to found. */
  t.type({ _tag: t.literal('Exists'), clusterId: t.union([t.string, t.null]), through: NodeId }),
  /** All founders are empty. They would bootstrap this founding, or have begun it. */
  t.type({ _tag: t.literal('Possible'), clusterId: t.string }),
  t.type({ _tag: t.literal('Impossible'), why: t.string }),
])
export type Chance = t.TypeOf<typeof Chance>

export const chanceOfFounding = (state: AutopilotState): Chance => {
  const [self, heard] = [statusOf(state), heardWithin(state, recentMs)]
  const holder = [self, ...heard].find(({ hasData }) => hasData)
  if (holder !== undefined) return { _tag: 'Exists', clusterId: holder.founding?.clusterId ?? null, through: holder.id }
  const decision = decideBootstrap(self, heard, true)
  if (decision._tag === 'Wait') return { _tag: 'Impossible', why: decision.why }
  // A founder that waits for data would never vote.
  for (const other of heard.filter(({ id }) => self.peers.includes(id))) {
    const its = decideBootstrap(other, [self, ...heard.filter((one) => one !== other)], true)
    if (its._tag === 'Wait' && !its.mayBeNew) return { _tag: 'Impossible', why: its.why }
  }
  return { _tag: 'Possible', clusterId: (decision._tag === 'Stay' ? self.founding! : decision.founding).clusterId }
}

/** The choice that an operator has at empty replicas. */
export const bothWaysText = (settings: AutopilotSettings): string =>
  `If this cluster is NEW, run ${commandFor(settings)}. If it had data, ${wayBackFor(settings)}.`

const wayBackFor = ({ hasOwnStorage = false }: AutopilotSettings): string =>
  hasOwnStorage
    ? 'connect its former databases, or restore a backup with `restoreReplica` (docs/sinks.md#open-a-replica-on-them)'
    : 'mount its volumes, or restore a backup with `rxraft restore` (docs/repairs.md)'

const commandFor = ({ peers, localData }: AutopilotSettings): string => {
  const once = (flag: string): string => `\`rxraft found ${flag}\` once`
  if (localData !== undefined) return once(`--data ${forShell(localData)}`)
  if ([...peers.values()].some(nameAt)) return `${once('--replicas HOST:PORT')}, with the option \`listen\` of a founder`
  return once(`--replicas ${forShell([...peers].map(([id, address]) => `${id}=${addressText(address)}`).join())}`)
}

const forShell = (word: string): string => (/^[\w.,:=/-]+$/.test(word) ? word : `'${word.replaceAll("'", "'\\''")}'`)
