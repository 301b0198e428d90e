import { useEffect, useState } from 'preact/hooks'
import { Lamp } from '../look/lamp.js'
import { Panel } from '../look/panel.js'
import { playDiagram, type Shown } from './diagram.js'
import { Drawn } from './drawn.js'

/** The marbles are played when no key has come for this long. */
const restMs = 80

/** An editor for marbles, and what they do. */
export const Scenarios = ({ text: first }: { readonly text: string }) => {
  const [text, setText] = useState(first)
  const [shown, setShown] = useState(() => playDiagram(first))
  const [played, setPlayed] = useState(first)
  useEffect(() => {
    if (text === played) return
    const resting = setTimeout(() => {
      setShown(playDiagram(text))
      setPlayed(text)
    }, restMs)
    return () => clearTimeout(resting)
  }, [text, played])
  const lines = text.split('\n')
  const wrong = new Set(shown.map((one) => one._tag === 'Mistake' && one.row?.line))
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
            onInput={({ currentTarget }) => setText(currentTarget.value)}
          />
        </div>
      </Panel>
      {shown.map((one) => (
        <Result key={one.line} shown={one} />
      ))}
    </div>
  )
}

const Result = ({ shown }: { readonly shown: Shown }) => (
  <Panel title={shown.title} wide>
    {shown.description !== '' && <p>{shown.description}</p>}
    {shown._tag === 'Mistake' ? (
      <p class="error" role="alert">
        {shown.row !== null && `Line ${shown.row.line}: `}
        {shown.why}
      </p>
    ) : (
      <>
        <Drawn svg={shown.svg} label={`${shown.title}: the picture`} />
        <Lamp shows={shown.difference === null ? 'good' : 'bad'}>
          {shown.difference === null ? 'All rows are as they were written.' : 'The rows differ.'}
        </Lamp>
        {shown.difference !== null && (
          <pre class="scrolls code" tabIndex={0}>
            {shown.difference}
          </pre>
        )}
      </>
    )}
  </Panel>
)
