import { either } from 'fp-ts'
import { plainText } from '../../streams/base/text/plain.js'
import { pictureOf } from '../../streams/testing/picture/played.js'
import { maxRunMs, maxServers } from '../../streams/testing/playground/script.js'
import { type Played, playScenario } from '../../streams/testing/scenario/check.js'
import { type Row, type Scenario, scenariosIn } from '../../streams/testing/scenario/file.js'
import { lengthOf, rulerIn } from '../../streams/testing/scenario/row.js'
import { playAtOnce } from '../../streams/testing/scenario/runs.js'

/* Plays the marbles that a reader has typed or pasted. */

export const firstDiagram = `cluster     3
n1 timeout  5ms
n2 timeout  9ms
n3 timeout  9ms

time        0....5....10...15..
n1 role     f----c-L-----------
n2 role     f------------------
n3 role     f------------------
n1 → n2     -----V-A-H--H--H--H
n2 → n1     ------v-a-a--a--a--`

export type Shown = Pick<Scenario, 'title' | 'description' | 'line'> &
  (
    | { readonly _tag: 'Drawn'; readonly svg: string; readonly difference: string | null }
    /** `row` is null if no single row is to blame. */
    | { readonly _tag: 'Mistake'; readonly why: string; readonly row: Row | null }
  )

/**
 * Takes a file of scenarios, bare rows, or a test with its call of `marbles`. Each row keeps the number of its line.
 */
export const playDiagram = (typed: string): ReadonlyArray<Shown> => {
  const text = withoutCode(plainText(typed))
  if (/^#\s/m.test(text)) return scenariosIn(text).map(show)
  const bare = scenariosIn(`# Your marbles\n${text.replace(/^/gm, ' ')}`)[0]!
  return [show({ ...bare, rows: bare.rows.map((row) => ({ ...row, line: row.line - 1 })) })]
}

const withoutCode = (text: string): string => {
  const call = /\bmarbles\w*\(\s*`([^`]*)`/.exec(text)
  return call === null ? text : text.slice(0, call.index + call[0].indexOf('`')).replace(/.+/g, '') + call[1]!
}

const show = (scenario: Scenario): Shown => {
  const { title, description, line, rows } = scenario
  const played = play(scenario)
  if (!played.isBroken) return { title, description, line, _tag: 'Drawn', svg: pictureOf(played), difference: played.difference }
  const why = whyOf(played)
  const hasMistake = (some: ReadonlyArray<Row>): boolean => whyOf(play({ ...scenario, rows: some })) === why
  return { title, description, line, _tag: 'Mistake', why, row: blame(rows, (some) => hasMistake(some) || hasMistake([...some, moment])) }
}

/** Some mistakes show only in a run that has a length, which the first rows alone may lack. */
const moment: Row = { name: 'time', text: '0', line: 0 }

const play = (scenario: Scenario): Played => playAtOnce(playScenario(scenario, () => refuseLarge(scenario)))

const whyOf = ({ isBroken, cause }: Played): string => (!isBroken ? '' : cause instanceof Error ? cause.message : String(cause))

/** A large run would block the page. A row that cannot be read is reported when it is played. */
const refuseLarge = ({ rows }: Scenario): undefined => {
  const { lengthMs, columnMs } = rulerIn(rows)
  const isLong = ({ name, text }: Row): boolean =>
    !/^n\d+ (timeout|fsync)$/.test(name) &&
    either.exists((ms: number) => ms > maxRunMs)(either.tryCatch(() => lengthOf(text, columnMs), String))
  if (lengthMs > maxRunMs || rows.some(isLong)) throw new Error(`in this page a scenario has at most ${maxRunMs} ms, so run it in a test`)
  if (rows.some(({ name, text }) => name === 'cluster' && parseInt(text, 10) > maxServers))
    throw new Error(`in this page a cluster has at most ${maxServers} servers`)
  return undefined
}

/** The last of the fewest first rows that have the mistake. */
const blame = (rows: ReadonlyArray<Row>, hasMistake: (rows: ReadonlyArray<Row>) => boolean): Row | null => {
  let [fine, wrong] = [-1, rows.length]
  while (wrong - fine > 1) {
    const middle = (fine + wrong) >> 1
    if (hasMistake(rows.slice(0, middle))) wrong = middle
    else fine = middle
  }
  return rows[wrong - 1] ?? null
}
