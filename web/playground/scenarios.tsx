import { either } from 'fp-ts'
import { useMemo } from 'preact/hooks'
import { pictureOf } from '../../streams/testing/picture/played.js'
import { maxRunMs } from '../../streams/testing/playground/script.js'
import { type Played, playFile } from '../../streams/testing/scenario/check.js'
import { type Scenario, scenariosIn } from '../../streams/testing/scenario/file.js'
import { type Ruler, rulerIn } from '../../streams/testing/scenario/row.js'
import { Lamp } from '../look/lamp.js'
import { Panel } from '../look/panel.js'
import { Drawn } from './drawn.js'

/** The scenarios of a text; none if it is a script. Left with a sentence if one is too long for a page. */
export const scenariosOf = (text: string): either.Either<string, ReadonlyArray<Scenario>> => {
  const scenarios = scenariosIn(text)
  // A ruler that cannot be read is reported when its scenario is played.
  const long = scenarios.find(({ rows }) =>
    either.exists(({ lengthMs }: Ruler) => lengthMs > maxRunMs)(either.tryCatch(() => rulerIn(rows), String)),
  )
  return long === undefined
    ? either.right(scenarios)
    : either.left(`${long.title}: in this page a scenario has at most ${maxRunMs} ms, so run it with npm run harness -- marbles`)
}

/** The scenarios of a file in marbles, played in this page. */
export const Scenarios = ({ text }: { readonly text: string }) => {
  const { played } = useMemo(() => playFile(text), [text])
  return (
    <div class="panels">
      {played.map((one) => (
        <Result key={one.scenario.line} played={one} />
      ))}
    </div>
  )
}

const Result = ({ played }: { readonly played: Played }) => {
  const { scenario, difference, isBroken } = played
  const picture = useMemo(() => (isBroken ? null : pictureOf(played)), [played])
  return (
    <Panel title={scenario.title} wide>
      <p>{scenario.description}</p>
      {picture !== null && <Drawn svg={picture} label={`${scenario.title}: the picture`} />}
      <Lamp shows={difference === null ? 'good' : 'bad'}>
        {difference === null ? 'All rows are as they were written.' : 'The rows differ.'}
      </Lamp>
      {difference !== null && (
        <pre class="scrolls code" tabIndex={0}>
          {difference}
        </pre>
      )}
    </Panel>
  )
}
