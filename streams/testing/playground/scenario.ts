import { either } from 'fp-ts'
import type { NodeId } from '../../../src/raft/ids.js'
import { InvalidOption } from '../../../src/options/invalidOption.js'
import { playFile } from '../scenario/check.js'
import type { Happening } from '../scenario/happening.js'
import { Legend, type Marbles } from '../scenario/legend.js'
import { Lists } from '../scenario/lists.js'
import { resultOf } from '../scenario/results.js'
import { type Moments, rowText, type Ruler, rulerOf, rulerText } from '../scenario/row.js'
import type { Action, Script } from './script.js'
import { type Row, watched } from './watched.js'

/** A time without a sign that is at least so long becomes one word, such as ` 990ms `. */
const longMs = 20

/** Other times are shown in groups of this many columns, so that each group has a number above it. */
const groupMs = 5

/**
 * A run of the playground as a scenario in marbles. What was done to the servers becomes the rows that are given, and
 * what came of it the others: who leads, what is applied, and what the clients hear. The scenario is played, so it
 * does the same as the run. Left with a sentence if it cannot.
 */
export const scenarioOf = (script: Script): either.Either<InvalidOption, string> => {
  if (script.groups > 1) return refused(`has one cluster, and this run has ${script.groups} groups`)
  const { happenings, spans, ids, violation } = watched(script)
  if (violation !== null) return refused(`must keep the properties of Raft, and this run broke one: ${violation.name}`)
  const given = [...runs(script, happenings, ids), ...timeouts(happenings, ids), ...spans, ...requests(happenings)]
  const [crowded] = given.flatMap(([name, moments]) =>
    [...moments].flatMap(([at, signs]) => (signs.length > 1 ? [`${name} at ${at} ms`] : [])),
  )
  if (crowded !== undefined) return refused(`has room for one sign in a millisecond, and more was done: ${crowded}`)

  const results = resultRows(happenings, ids)
  const ruler = rulerFor([...given, ...results], script.untilMs + 1)
  const lists = new Lists('')
  const written = ([name, moments]: Row): string => line(name, rowText(ruler, moments, lists.letter))
  const rows = [...settings(script, ids), ...given.map(written), '', line('time', rulerText(ruler)), ...results.map(written)]
  if (lists.text !== '') rows.push(line('where', lists.text))
  const description = `The playground played this with the seed ${script.seed}.`
  const { played, text } = playFile(['# What was done by hand', '', description, '', ...rows, ''].join('\n'))
  const { difference } = played[0]!
  return difference === null
    ? either.right(text)
    : refused(`would not do the same as this run. Within a millisecond, it follows the order of its rows:\n${difference}`)
}

const refused = (reason: string): either.Either<InvalidOption, never> => either.left(new InvalidOption('scenario', reason))

const line = (name: string, text: string): string => `    ${name}  ${text}`

const settings = ({ servers, electionTimeoutMs, heartbeatMs, delayMs, fsyncMs, rules }: Script, ids: ReadonlyArray<NodeId>) => [
  line(
    'cluster',
    `${servers} electionTimeoutMs=${electionTimeoutMs.min}…${electionTimeoutMs.max} heartbeatMs=${heartbeatMs}` +
      (rules === 'library' ? ' preVote=true checkQuorum=true' : ''),
  ),
  line('disks', 'known'),
  line('messages', `${delayMs}ms`),
  ...ids.map((id) => line(`${id} fsync`, `${fsyncMs}ms`)),
]

/** When the servers run, and when they lose their disks. A server that always runs needs no row. */
const runs = ({ actions, untilMs }: Script, happenings: ReadonlyArray<Happening>, ids: ReadonlyArray<NodeId>): ReadonlyArray<Row> =>
  ids.flatMap((id) => {
    const own = happenings.filter((h) => h.id === id)
    const isWipe = ({ deed, server, atMs }: Action): boolean => deed === 'wipe' && server === id && atMs >= own[0]!.at && atMs <= untilMs
    const wiped = new Map(actions.filter(isWipe).map(({ atMs }) => [atMs, 'o']))
    const moments = momentsOf(own, (h) => (h._tag === 'Stopped' ? '!' : h._tag === 'Stepped' && h.step.event._tag === 'Started' ? '^' : ''))
    // A server that runs starts again by itself when it loses its disk.
    const rest = new Map([...moments].filter(([at, signs]) => !(wiped.has(at) && signs === '!^')))
    const rows: ReadonlyArray<Row> = [
      [`${id} runs`, rest],
      [`${id} wiped`, wiped],
    ]
    return rows.filter(([, moments]) => moments.size > 0 && String([...moments]) !== '0,^')
  })

const timeouts = (happenings: ReadonlyArray<Happening>, ids: ReadonlyArray<NodeId>): ReadonlyArray<Row> =>
  ids.map((id) => [
    `${id} times out`,
    momentsOf(happenings, (h) => (h.id === id && h._tag === 'Stepped' && h.step.event._tag === 'ElectionTimedOut' ? 't' : '')),
  ])

/** What clients and operators asked for. Two rows may have the same name, for requests in the same millisecond. */
const requests = (happenings: ReadonlyArray<Happening>): ReadonlyArray<Row> => {
  const rows: (readonly [string, Map<number, string>])[] = []
  for (const h of happenings) {
    if (h._tag !== 'Asked') continue
    const name = `${h.id} ${h.what === 'propose' ? 'client' : h.what}`
    const row = rows.find(([known, moments]) => known === name && !moments.has(h.at))
    if (row === undefined) rows.push([name, new Map([[h.at, h.sign]])])
    else row[1].set(h.at, h.sign)
  }
  return rows
}

const resultRows = (happenings: ReadonlyArray<Happening>, ids: ReadonlyArray<NodeId>): ReadonlyArray<Row> =>
  ['role', 'apply', 'answer'].flatMap((what) =>
    ids.flatMap((id) => {
      const moments = new Legend().signsOf(resultOf(`${id} ${what}`, happenings) as Marbles)
      return moments.size === 0 ? [] : [[`${id} ${what}`, moments] as const]
    }),
  )

const momentsOf = (happenings: ReadonlyArray<Happening>, signOf: (happening: Happening) => string): Moments => {
  const moments = new Map<number, string>()
  for (const happening of happenings) {
    const sign = signOf(happening)
    if (sign !== '') moments.set(happening.at, (moments.get(happening.at) ?? '') + sign)
  }
  return moments
}

/** Columns for the times in which a row has a sign, and words for the others. */
const rulerFor = (rows: ReadonlyArray<Row>, lengthMs: number): Ruler => {
  const times = [...new Set(rows.flatMap(([, moments]) => [...moments.keys()]))].sort((a, b) => a - b)
  let text = ''
  let reached = 0
  const pass = (untilMs: number): void => {
    const ms = untilMs - reached
    if (ms > 0) text += ms >= longMs ? ` ${ms}ms ` : '.'.repeat(ms)
    reached = Math.max(reached, untilMs)
  }
  for (const at of times) {
    const group = at - (at % groupMs)
    pass(group)
    pass(Math.min(group + groupMs, lengthMs))
  }
  pass(lengthMs)
  return rulerOf(text)
}
