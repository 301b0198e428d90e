import { either } from 'fp-ts'
import { plainText } from '../../streams/base/text/plain.js'
import { pictureOf } from '../../streams/testing/picture/played.js'
import { maxRunMs, maxServers } from '../../streams/testing/playground/script.js'
import { playScenario } from '../../streams/testing/scenario/check.js'
import { type Row, type Scenario, scenariosInTest } from '../../streams/testing/scenario/file.js'
import { errorIn, type Mistake } from '../../streams/testing/scenario/mistake.js'
import { lengthOf, rulerIn } from '../../streams/testing/scenario/row.js'
import { playAtOnce } from '../../streams/testing/scenario/runs.js'
import { diagramsIn, needsCode } from './pasted.js'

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

export interface Shown extends Pick<Scenario, 'title' | 'description'> {
  /** Null if the scenario cannot be played. */
  readonly svg: string | null
  readonly difference: string | null
  readonly mistakes: ReadonlyArray<Mistake>
}

const untitled = 'Your marbles'

/**
 * Takes a file of scenarios, bare rows, or tests with their calls of `marbles`. It reads them as `marbles` does, and
 * each row keeps the number of its line.
 */
export const playDiagram = (typed: string): ReadonlyArray<Shown> =>
  diagramsIn(plainText(typed)).flatMap((diagram) =>
    typeof diagram === 'string'
      ? scenariosInTest(diagram).map((scenario) => show({ ...scenario, title: scenario.title || untitled }))
      : [{ title: untitled, description: '', svg: null, difference: null, mistakes: [diagram] }],
  )

const show = (scenario: Scenario): Shown => {
  const { title, description } = scenario
  const played = playAtOnce(playScenario(scenario, () => checkForPage(scenario)))
  const { isBroken, difference, mistakes } = played
  return { title, description, svg: isBroken ? null : pictureOf(played), difference, mistakes }
}

/** A large run would block the page. A row that cannot be read is reported when it is played. */
const checkForPage = ({ rows }: Scenario): undefined => {
  const refuse = (row: Row | undefined, why: string): void => {
    if (row !== undefined) throw errorIn(row, why)
  }
  const { lengthMs, columnMs } = rulerIn(rows)
  const isLong = ({ name, text }: Row): boolean =>
    (name === 'time' && lengthMs > maxRunMs) ||
    (!/^n\d+ (timeout|fsync)$/.test(name) &&
      either.exists((ms: number) => ms > maxRunMs)(either.tryCatch(() => lengthOf(text, columnMs), String)))
  const isLarge = ({ name, text }: Row): boolean => name === 'cluster' && parseInt(text, 10) > maxServers
  const isOperator = ({ name }: Row): boolean => name === 'operator'
  refuse(rows.find(isOperator), needsCode)
  refuse(rows.find(isLong), `in this page a scenario has at most ${maxRunMs} ms, so run it in a test`)
  refuse(rows.find(isLarge), `in this page a cluster has at most ${maxServers} servers`)
  return undefined
}
