import { useEffect, useMemo, useState } from 'preact/hooks'
import type { Mistake } from '../../streams/testing/scenario/mistake.js'
import { Lamp } from '../look/lamp.js'
import { Panel } from '../look/panel.js'
import { playDiagram, type Shown } from './diagram.js'
import type { Draft } from './draft.js'
import { Drawn } from './drawn.js'
import { RowsLegend } from './legend.js'

/** The marbles are played when no key has come for this long. */
const restMs = 80

/** The most mistakes whose messages stand below the editor. All have a mark at their line. */
const maxMessages = 3

/** An editor for marbles, and what they do. */
export const Scenarios = ({ draft: { text, change } }: { readonly draft: Draft }) => {
  const [played, setPlayed] = useState(text)
  const shown = useMemo(() => playDiagram(played), [played])
  useEffect(() => {
    const resting = setTimeout(() => setPlayed(text), restMs)
    return () => clearTimeout(resting)
  }, [text])
  const lines = text.split('\n')
  const mistakes = shown.flatMap((one) => one.mistakes)
  const wrong = new Set(mistakes.map(({ line }) => line))
  return (
    <div class="panels">
      <Panel title="Marbles" wide note={<span class="faint">Change a row, or paste the diagram of a test</span>}>
        <div class="editor code">
          <div aria-hidden="true">
            {lines.map((_, i) => (
              <div class={wrong.has(i + 1) ? 'wrong' : 'faint'}>{i + 1}</div>
            ))}
          </div>
          <textarea
            aria-label="Marbles"
            wrap="off"
            spellcheck={false}
            autocapitalize="off"
            rows={lines.length + 1}
            value={text}
            onInput={({ currentTarget }) => change(currentTarget.value)}
          />
        </div>
        {mistakes.length > 0 && (
          <div class="error mistakes" role="alert">
            <Messages mistakes={mistakes.slice(0, maxMessages)} />
            {mistakes.length > maxMessages && <p>And {mistakes.length - maxMessages} more.</p>}
          </div>
        )}
        <RowsLegend />
      </Panel>
      {shown.map((one, i) => (
        <Result key={i} shown={one} />
      ))}
    </div>
  )
}

const Messages = ({ mistakes }: { readonly mistakes: ReadonlyArray<Mistake> }) => (
  <>
    {mistakes.map(({ line, why }) => (
      <p>
        {line !== null && `Line ${line}: `}
        {why}
      </p>
    ))}
  </>
)

const Result = ({ shown: { title, description, svg, difference, mistakes } }: { readonly shown: Shown }) => (
  <Panel title={title} wide>
    {description !== '' && <p>{description}</p>}
    {svg === null ? (
      <div class="faint">
        <p>There is no picture yet.</p>
        <Messages mistakes={mistakes} />
      </div>
    ) : (
      <>
        <Drawn svg={svg} label={`${title}: the picture`} />
        <Lamp shows={difference === null ? 'good' : 'bad'}>
          {difference === null ? 'All rows are as they were written.' : 'The rows differ.'}
        </Lamp>
        {difference !== null && (
          <pre class="scrolls code" tabIndex={0}>
            {difference}
          </pre>
        )}
      </>
    )}
  </Panel>
)
