import type { Kind } from './application.js'
import { type Condition, conditions, type LinkCondition, linkConditions } from './conditions.js'

/** The replica that leads when the faults begin, and its followers in the order of their names. */
export const positions = ['leader', 'lower', 'higher'] as const
export type Position = (typeof positions)[number]

const links = [
  ['leader', 'lower'],
  ['leader', 'higher'],
  ['lower', 'higher'],
] as const

interface ReplicaFault {
  readonly name: string
  readonly condition: Condition
  readonly at: Position
}

interface LinkFault {
  readonly name: string
  readonly condition: LinkCondition
  readonly between: readonly [Position, Position]
}

type Fault = ReplicaFault | LinkFault

/** Slowness and losses that need a course of their own, such as a deployment or a large command. */
const slownesses = [
  'syncsOf350ms',
  'syncsOf3s',
  'oneFastDisk',
  'busyThreadPool',
  'largeCommands',
  'bursts',
  'thinSnapshot',
  'slowSnapshot',
  'longRoundTrip',
  'resets',
  'silentLosses',
  'smallMtu',
  'flappingLink',
  'flappingThinLink',
  'longCatchUp',
  'busyWithSnapshots',
  'noRoomAfterCut',
  'thinUplink',
  'floodedUplink',
  'thinDownlink',
  'thinUplinkSlowDisks',
  'twoThinUplinks',
  'allLinksThin',
  'oneLargeCommand',
] as const
export type Slowness = (typeof slownesses)[number]

/** The ways in which an application blocks the event loops. */
const busynesses = [
  'turnsOf150ms@all',
  'turnsOf300ms@all',
  'turnsOf600ms@all',
  'turnsOf1s@all',
  'turnsOf600ms@leader',
  'turnsOf600ms@lower',
  'turnsOf600ms@followers',
  'turnsOf600ms@leader-lower',
  'manyCommands',
  'blockingJob',
  'slowReducer',
  'singlePause',
  'blockedLeader',
  'leaderStaysBusy',
  'lostFollowers',
  'lastFollowerBusy',
  'deployedBesideBusy',
  'lostWhileBusy',
  'deployment',
  'overload',
  'callers in outages',
  'cutOffAndPaused',
  'blockedAfterPauses',
] as const
export type Busyness = (typeof busynesses)[number]

export interface Scene {
  /** For example `store fullDisk@leader cut@lower-higher`, or `scan dead@all withoutReports`. */
  readonly name: string
  readonly kind: Kind
  readonly faults: ReadonlyArray<ReplicaFault>
  readonly linkFaults: ReadonlyArray<LinkFault>
  readonly slowness?: Slowness | Busyness
  /** False if the network drops the reports of conditions, as if all followers ran 0.6.0. */
  readonly hasReports: boolean
  /** True for one of the many combinations of two faults. */
  readonly isPair: boolean
  /** The pause between two commands at each replica. Null for a cluster at rest. */
  readonly commandEveryMs: number | null
}

const nameOf = (fault: Fault): string => `${fault.name}@${'at' in fault ? fault.at : fault.between.join('-')}`

const sceneOf = (kind: Kind, faults: ReadonlyArray<Fault>, title = faults.map(nameOf).join(' ')): Scene => ({
  name: `${kind} ${title}`,
  kind,
  faults: faults.filter((fault) => 'at' in fault),
  linkFaults: faults.filter((fault) => 'between' in fault),
  hasReports: true,
  isPair: false,
  commandEveryMs: 1_000,
})

/** For each condition, its faults at all places. */
const faultsOf = (kind: Kind): ReadonlyArray<ReadonlyArray<Fault>> => [
  ...Object.entries(conditions)
    .filter(([, { only = kind }]) => only === kind)
    .map(([name, condition]) => positions.map((at) => ({ name, condition, at }))),
  ...Object.entries(linkConditions).map(([name, condition]) => links.map((between) => ({ name, condition, between }))),
]

const withoutReports = (scene: Scene): Scene => ({ ...scene, name: `${scene.name} withoutReports`, hasReports: false })

/** A row at one place or at all, as one half of a pair. */
interface Half {
  readonly title: string
  readonly faults: ReadonlyArray<Fault>
}

const atOne = (fault: Fault): Half => ({ title: nameOf(fault), faults: [fault] })
const atAll = (faults: ReadonlyArray<Fault>): Half => ({ title: `${faults[0]!.name}@all`, faults })

const halvesOf = (everywhere: ReadonlyArray<Fault>): ReadonlyArray<Half> => {
  const how = conditions[everywhere[0]!.name]?.atAll
  return [...(how === 'only' ? [] : everywhere.map(atOne)), ...(how === undefined ? [] : [atAll(everywhere)])]
}

const doesWithoutReports = ({ faults }: Scene): boolean =>
  faults.some(({ name }) => name !== 'dead') && !faults.some(({ condition }) => condition.needsNotices === true)

const scenesOf = (kind: Kind): ReadonlyArray<Scene> => {
  const rows = faultsOf(kind)
  const halves = rows.flatMap(halvesOf)
  const alone = [...halves.filter(({ faults }) => faults.length === 1), ...rows.map(atAll)]
  const pairs = halves.flatMap((first, i) =>
    halves
      .slice(i + 1)
      .filter(({ faults }) => !faults.some((fault) => first.faults.includes(fault)))
      .map(({ title, faults }) => ({ title: `${first.title} ${title}`, faults: [...first.faults, ...faults] })),
  )
  const unwell = [
    ...alone.map(({ title, faults }) => sceneOf(kind, faults, title)),
    ...pairs.map(({ title, faults }) => ({ ...sceneOf(kind, faults, title), isPair: true })),
  ]
  return [
    { ...sceneOf(kind, [], 'healthy underLoad'), commandEveryMs: 100 },
    { ...sceneOf(kind, [], 'healthy atRest'), commandEveryMs: null },
    ...[...slownesses, ...busynesses].map((slowness) => ({ ...sceneOf(kind, [], slowness), slowness })),
    ...unwell,
    ...unwell.filter(doesWithoutReports).map(withoutReports),
  ]
}

const storeWith = (...names: ReadonlyArray<string>): Scene => {
  const faults = faultsOf('store').flat()
  return sceneOf(
    'store',
    names.map((name) => faults.find((fault) => nameOf(fault) === name)!),
  )
}

/** Two faults always leave one sound replica, whose prompt election hides what an outvoted leader would do. */
const outvotedWithoutSuccessor: Scene = withoutReports(storeWith('outvoted@leader', 'hungMachine@lower', 'dead@higher'))

export const scenes: ReadonlyArray<Scene> = [...scenesOf('store'), ...scenesOf('scan'), outvotedWithoutSuccessor]

const sortedWords = (name: string): string => name.split(' ').sort().join(' ')

/** The words of the name may have any order. */
export const sceneNamed = (name: string): Scene => {
  const scene = scenes.find((one) => sortedWords(one.name) === sortedWords(name))
  if (scene === undefined) throw new Error(`There is no scene "${name}": see \`npm run harness -- lasting --list\`.`)
  return scene
}
