import { playScenario } from '../check.js'
import { aligned, type Row } from '../file.js'
import { errorOf } from '../marbles.js'
import type { MarbleCluster } from '../options.js'
import type { Runs } from '../runs.js'
import { isGiven } from '../setup.js'
import { rowsOfPlan, type Space } from './plan.js'
import type { Failing } from './shrink.js'

/** A diagram goes on for this many columns after its failure. */
const columnsAfter = 3

/** A failing run as a test that begins with `call`: the test's rows, the plan's rows, and what happened. */
export function* printCounterexample(
  rows: ReadonlyArray<Row>,
  { plan, failure }: Failing,
  { setup, columnMs }: Space,
  options: MarbleCluster,
  call: string,
): Runs<string> {
  const failingColumn = Math.floor(failure.at / columnMs)
  const columns = Math.min(failingColumn + 1 + columnsAfter, setup.lengthMs / columnMs)
  const usual = setup.servers.flatMap(({ id }) => ['role', ...Object.keys(options.rows ?? {})].map((row) => `${id} ${row}`))
  const shown = new Set([...usual, ...rows.filter((row) => !isGiven(row)).map(({ name }) => name)])
  const diagram = [
    ...rows.filter((row) => isGiven(row) && row.name !== 'time'),
    ...rowsOfPlan(plan, columns),
    { name: 'time', text: `${columns * columnMs}ms`, line: 0 },
    ...[...shown].map((name) => ({ name, text: '', line: 0 })),
  ]
  const played = yield* playScenario({ title: '', section: '', description: '', line: 0, rows: diagram }, () => options)
  if (played.isBroken) throw errorOf(played)
  const written = played.written.rows.flatMap(wrapped)
  const mark = { name: '//', text: `${' '.repeat(failingColumn)}▲`, line: 0 }
  const marked = written.toSpliced(written.findLastIndex(({ name }) => shown.has(name)) + 1, 0, mark)
  return [`${call}(\``, ...aligned(marked).map((line) => `  ${inTemplate(line)}`), '`, options)'].join('\n')
}

/** A long row `where` as several. */
const wrapped = (row: Row): ReadonlyArray<Row> =>
  row.name === 'where' ? (row.text.match(/[^,\s](?:.{0,55}|[^,]*)(?=,|$)/g) ?? []).map((text) => ({ ...row, text })) : [row]

const inTemplate = (text: string): string => text.replace(/[\\`]|\$(?=\{)/g, '\\$&')
