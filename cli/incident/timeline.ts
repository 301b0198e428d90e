import { mapGroup } from '../../src/products/kv/shards/map.js'
import { printable } from '../../streams/base/text/printable.js'
import { listed } from '../view/directory.js'
import type { Fact } from './facts.js'

/** A fact in the common time of all servers, in milliseconds since 1970. */
export interface Happened {
  readonly id: string
  readonly group: number
  readonly at: number
  readonly fact: Fact
}

/** When a server made steps: from its first recorded step to its last. */
export interface TimelineRun {
  /** Its process. */
  readonly run: string
  readonly id: string
  readonly group: number
  /** The last step of its process, in any group. */
  readonly ended: number
  /** The recording begins with the start of the server. */
  readonly isWhole: boolean
  readonly from: number
  readonly until: number
  /** The times in which it made none, though a server that runs makes some every few hundred milliseconds. */
  readonly gaps: ReadonlyArray<{ readonly from: number; readonly until: number }>
}

/** An election: from the first server that stood to the one that led. */
export interface Election {
  readonly group: number
  readonly from: number
  /** Null: none led until the recording ends. */
  readonly until: number | null
  readonly text: string
  /** The new leader, and the former one if nothing was heard of it. */
  readonly leader: string | null
  readonly lost: { readonly id: string; readonly cause: string } | null
}

/** The last steps before a kill are not on the disk, so a recording may end some time before its server. */
const missingMs = 1_000

const ms = (n: number): string => `${Math.round(n).toLocaleString('en')} ms`
const time = (at: number): string => new Date(at).toISOString().slice(11, 23)

/** Why a server heard nothing of its leader. */
const causeOf = (
  leader: string,
  at: number,
  silentMs: number,
  happened: ReadonlyArray<Happened>,
  runs: ReadonlyArray<TimelineRun>,
): string => {
  const heardAt = at - silentMs
  const of = runs.filter(({ id }) => id === leader)
  const run = of.findLast(({ from, until }) => from <= heardAt + 50 && until >= heardAt - missingMs)
  if (of.length === 0) return `The steps of ${leader} are not here, so the cause may be there or in the network.`
  if (run === undefined) return `${leader} was not running.`
  if (run.ended < at) return `${leader} made its last step at ${time(run.ended)}: it was killed, or its machine stopped.`
  const during = happened.filter((one) => one.id === leader && one.at >= heardAt - 50 && one.at <= at + 10_000)
  const pauses = during.flatMap(({ at: until, fact }) => (fact._tag === 'Paused' && until - fact.forMs < at ? [fact] : []))
  const pause = pauses.find(({ cause }) => cause !== undefined) ?? pauses[0]
  if (pause !== undefined)
    return `${leader} stood still for ${ms(pause.forMs)}: ${pause.cause ?? 'its process was suspended or had no processor'}.`
  const gap = run.gaps.find(({ from, until }) => from < at && until > heardAt)
  if (gap !== undefined)
    return `${leader} made no step for ${ms(gap.until - gap.from)}: its process was busy, suspended or had no processor.`
  const disk = during.find(({ fact }) => fact._tag === 'SlowDisk')?.fact
  if (disk?._tag === 'SlowDisk') return `The disk of ${leader} took ${ms(disk.forMs)} for a write.`
  return `${leader} ran and sent, but nothing arrived: look at the network between them.`
}

/** What happened in one group. */
interface Scene {
  readonly group: number
  readonly happened: ReadonlyArray<Happened>
  readonly runs: ReadonlyArray<TimelineRun>
  /** Names the group in a sentence, if there are several. */
  readonly inGroup: string
}

/** The elections of all groups with their causes, in plain words. */
export const electionsIn = (happened: ReadonlyArray<Happened>, runs: ReadonlyArray<TimelineRun>): ReadonlyArray<Election> => {
  const groups = [...new Set(runs.map(({ group }) => group))]
  return groups
    .flatMap((group) => {
      const isHere = (one: { readonly group: number }): boolean => one.group === group
      const inGroup = groups.length === 1 ? '' : ` in group ${group}${group === mapGroup ? ' (the map)' : ''}`
      return electionsOf({
        group,
        happened: happened.filter((one) => isHere(one) || one.fact._tag === 'Paused'),
        runs: runs.filter(isHere),
        inGroup,
      })
    })
    .sort((a, b) => a.from - b.from)
}

/** A server that stands for election. */
type Stood = Omit<Happened, 'fact'> & Extract<Fact, { readonly _tag: 'Stands' }>

const electionsOf = (scene: Scene): ReadonlyArray<Election> => {
  const { group, happened, runs, inGroup } = scene
  const elections: Election[] = []
  /** The servers that stand, in the order in which they began. */
  const candidates = new Map<string, Stood>()
  /** A server may stand while the others have a leader: one that is cut off, or that no longer belongs to them. */
  const firstSince = (heardAt: number): Stood | undefined => [...candidates.values()].find(({ at }) => at >= heardAt)
  let leading: string | null = null
  for (const { fact, ...one } of happened) {
    const { id, at } = one
    if (fact._tag === 'Stands' && !candidates.has(id)) candidates.set(id, { ...one, ...fact })
    if (fact._tag === 'StepsDown' && id === leading) leading = null
    // The others still heard the leader.
    if (fact._tag === 'Follows' || fact._tag === 'Started') candidates.delete(id)
    if (fact._tag !== 'Leads') continue
    leading = id
    const won = candidates.get(id)
    const begun = firstSince((won?.at ?? 0) - (won?.silentMs ?? Infinity))
    const leads = `${time(at)} ${id} leads`
    const text =
      begun === undefined
        ? `${leads}${inGroup} in term ${fact.term}.`
        : `${why(begun, scene)} ${leads} in term ${fact.term}, ${ms(at - begun.at)} later.`
    elections.push({
      group,
      from: begun?.at ?? at,
      until: at,
      text,
      leader: id,
      lost: begun === undefined ? null : lostBefore(begun, scene),
    })
    candidates.clear()
  }
  const last = firstSince(0)
  const isLed = last !== undefined && runs.some((run) => run.id === leading && run.from <= last.at && run.until > last.at + missingMs)
  if (last !== undefined && !isLed)
    elections.push({
      group,
      from: last.at,
      until: null,
      text: `${why(last, scene)} No recorded server led after it.`,
      leader: null,
      lost: null,
    })
  return elections
}

const why = (stood: Stood, scene: Scene): string => {
  const { id, at, leader, silentMs, isTransfer } = stood
  const stands = `${time(at)} ${id} stands for election${scene.inGroup}`
  if (isTransfer) return `${stands}: the leader handed over to it.`
  if (silentMs === null) return `${stands}: it had heard no leader since its start.`
  if (leader === null) return `${stands}: it knew no leader.`
  const ended = stood.hasLeaderEnded === true ? ', and saw that its process had ended' : ''
  return `${stands}: it had heard nothing of ${leader} for ${ms(silentMs)}${ended}. ${lostBefore(stood, scene)?.cause}`
}

const lostBefore = ({ at, leader, silentMs, isTransfer }: Stood, { happened, runs }: Scene): Election['lost'] =>
  isTransfer || silentMs === null || leader === null ? null : { id: leader, cause: causeOf(leader, at, silentMs, happened, runs) }

/** Elections that begin within this time may have one cause. */
const togetherMs = 10_000

/** A sentence for each election, but only one for all groups that lost their leader by the same cause. */
export const sentencesOf = (elections: ReadonlyArray<Election>): ReadonlyArray<{ readonly at: number; readonly text: string }> => {
  const together: Election[][] = []
  for (const election of elections) {
    const { lost, from } = election
    const same = together.findLast(([first]) => lost !== null && first!.lost?.cause === lost.cause && from - first!.from < togetherMs)
    if (same === undefined) together.push([election])
    else same.push(election)
  }
  return together.map((all) => {
    const [{ from: at, text, lost }] = all as [Election]
    return { at, text: all.length === 1 || lost === null ? text : lossOf(lost, all) }
  })
}

const lossOf = ({ id, cause }: NonNullable<Election['lost']>, elections: ReadonlyArray<Election>): string => {
  const groupsOf = (some: ReadonlyArray<Election>): string =>
    listed(
      some
        .map(({ group }) => group)
        .sort((a, b) => a - b)
        .map(String),
    )
  const leaders = [...new Set(elections.map(({ leader }) => leader))]
  const led = leaders.map((leader) => `${leader} in ${groupsOf(elections.filter((election) => election.leader === leader))}`)
  const longest = Math.max(...elections.map(({ from, until }) => (until ?? from) - from))
  return `${time(elections[0]!.from)} The groups ${groupsOf(elections)} hear nothing of their leader ${id}. ${cause} New leaders: ${led.join('; ')}. Each election took ${ms(longest)} at most.`
}

/** The sentences that servers have recorded about their application's code. */
export const failuresIn = (happened: ReadonlyArray<Happened>): ReadonlyArray<{ readonly at: number; readonly text: string }> =>
  happened.flatMap(({ id, at, fact }) => (fact._tag === 'CodeFailed' ? { at, text: `${time(at)} ${id}: ${printable(fact.text)}` } : []))

/** The slow times of one kind at one machine, each a sentence for all within ten seconds, dated by its start. */
export const slownessIn = (happened: ReadonlyArray<Happened>): ReadonlyArray<{ readonly at: number; readonly text: string }> => {
  const spells: {
    readonly key: string
    readonly from: number
    until: number
    times: number
    longest: number
    count: number
    cause: string
  }[] = []
  for (const { id, at, fact } of happened) {
    if (!('forMs' in fact)) continue
    const key = `${fact._tag} ${id} ${fact._tag === 'SlowAnswer' ? fact.peer : ''}`
    const spell = spells.findLast((one) => one.key === key && at - one.until < 10_000)
    const count = fact._tag === 'WritesWaited' ? fact.count : 0
    const cause = fact._tag === 'Paused' && fact.cause !== undefined ? `: ${fact.cause}` : ''
    if (spell === undefined) spells.push({ key, from: at - fact.forMs, until: at, times: 1, longest: fact.forMs, count, cause })
    else {
      if (cause !== '' && (spell.cause === '' || fact.forMs > spell.longest)) spell.cause = cause
      // All groups of a process pause together.
      if (fact._tag !== 'Paused' || at - fact.forMs >= spell.until) spell.times++
      spell.until = at
      spell.longest = Math.max(spell.longest, fact.forMs)
      spell.count += count
    }
  }
  return spells.map(({ key, from, until, times, longest, count, cause }) => {
    const [tag, id, peer] = key.split(' ')
    const span = until - from < 1_000 ? time(from) : `${time(from)} to ${time(until).slice(0, 8)}`
    const texts: Readonly<Record<string, string>> = {
      Paused: `${id} stood still${times > 1 ? ` ${times} times` : ''}, for ${ms(longest)} at most${cause}.`,
      SlowDisk: `The disk of ${id} was slow: ${times} ${times === 1 ? 'write' : 'writes'}, of which the longest took ${ms(longest)}. A busy thread pool looks the same.`,
      SlowAnswer: `${peer} answered ${id} late, ${times > 1 ? `${times} times, ` : ''}after ${ms(longest)}${times > 1 ? ' at most' : ''}.`,
      WritesWaited: `${count.toLocaleString('en')} ${count === 1 ? 'write' : 'writes'} at ${id} waited for a majority, ${ms(longest)} at most.`,
    }
    return { at: from, text: `${span} ${texts[tag!]}` }
  })
}
