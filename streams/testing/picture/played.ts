import type { NodeId } from '../../../src/raft/ids.js'
import { type Played, playScenario } from '../scenario/check.js'
import type { Happening } from '../scenario/happening.js'
import { draw } from './draw.js'
import { Lists } from '../scenario/lists.js'
import { errorOf, onlyScenarioIn } from '../scenario/marbles.js'
import { checkCluster, type MarbleCluster } from '../scenario/options.js'
import { momentsOf, rulerIn, valueRow } from '../scenario/row.js'
import { playAtOnce } from '../scenario/runs.js'
import type { StreamLine } from './streams.js'
import { setupOf } from '../scenario/setup.js'

const lastTerms = (id: NodeId, happenings: ReadonlyArray<Happening>): ReadonlyArray<number> => {
  const last = happenings.findLast((h) => h._tag === 'Stepped' && h.id === id)
  return last?._tag === 'Stepped' ? [...last.step.after.log].map(({ term }) => term) : []
}

/** The rows with values of a test, as they happened. */
const streamsOf = ({ written: { rows } }: Played, cluster: MarbleCluster, columnMs: number): ReadonlyArray<StreamLine> => {
  const names = ['apply', 'answer', ...Object.keys(cluster.rows ?? {})]
  const lists = new Lists(rows.find(({ name }) => name === 'where')?.text ?? '')
  return rows
    .filter(({ name }) => names.includes(name.replace(/^n\d+ /, '')))
    .map(({ name, text }) => ({ name, moments: new Map([...momentsOf(text, columnMs)].map(([at, sign]) => [at, lists.signs(sign)])) }))
}

/**
 * Plays a diagram of a cluster as `marbles` does, and returns what happened as SVG: the servers with their messages,
 * and your rows below them. It compares nothing, so the names of the rows are enough.
 *
 * @example
 * const svg = drawMarbles('cluster  3\nn1 timeout  5ms\ntime  20ms\nn2 follows', { rows: { follows: ({ leader$ }) => leader$ } })
 */
export const drawMarbles = <Rows, C = unknown, R = unknown, S = unknown>(text: string, options?: MarbleCluster<Rows, C, R, S>): string => {
  const cluster = options as MarbleCluster | undefined
  if (cluster !== undefined) checkCluster(cluster)
  const played = playAtOnce(playScenario(onlyScenarioIn(text), () => cluster))
  if (played.isBroken) throw errorOf(played)
  return pictureOf(played, cluster)
}

/** The picture of a scenario. Its description is that of the scenario. */
export const pictureOf = (played: Played, cluster?: MarbleCluster): string => {
  const { scenario, happenings, written } = played
  const ruler = rulerIn(scenario.rows)
  const { servers, cuts } = setupOf(scenario, ruler.lengthMs)
  return draw({
    title: scenario.title,
    description: scenario.description.replaceAll('\n', ' '),
    ids: servers.map(({ id }) => id),
    // The commands of a log that the servers begin with are digits, and are shown beside the lanes.
    happenings: happenings.filter((h) => h._tag !== 'Applied' || !/\d/.test(h.command)),
    ruler,
    cuts,
    streams: cluster === undefined ? [] : streamsOf(played, cluster, ruler.columnMs),
    notes: written.rows.filter(({ name }) => valueRow.test(name)).map(({ name, text }) => `${name.at(-1)!} = ${text}`),
    logs: servers.flatMap(({ id, log }) => (log === null ? [] : [{ id, before: log.terms, after: lastTerms(id, happenings) }])),
  })
}
