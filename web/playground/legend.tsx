import type { ComponentChildren } from 'preact'
import { kinds } from '../../streams/testing/picture/style.js'

/** What the signs in a log mean. */
export const LogLegend = () => (
  <ul class="legend" aria-label="Signs in the logs">
    <Sign of="x">command</Sign>
    <Sign of="·">new term</Sign>
    <Sign of="±">members</Sign>
    <Sign of="" isOpen>
      not committed
    </Sign>
    <li>a colour for each term</li>
    <li>
      <span class="mark next" /> nextIndex
    </li>
    <li>
      <span class="mark match" /> matchIndex
    </li>
  </ul>
)

const Sign = ({
  of,
  isOpen = false,
  children,
}: {
  readonly of: string
  readonly isOpen?: boolean
  readonly children: ComponentChildren
}) => (
  <li>
    <span class={isOpen ? 'sign open' : 'sign'} aria-hidden="true">
      {of}
    </span>
    {children}
  </li>
)

/** What the dots and lines of the ring mean. */
export const RingLegend = () => (
  <ul class="legend" aria-label="Signs in the ring">
    {kinds.map(({ name, words }) => (
      <Dot key={name} kind={name}>
        {words}
      </Dot>
    ))}
    <Dot kind="beat answer">an answer</Dot>
    <li>
      <svg viewBox="0 0 10 10" aria-hidden="true">
        <circle class="timer" cx="5" cy="5" r="4" pathLength={1} stroke-dasharray="0.7 1" />
      </svg>
      election timer
    </li>
  </ul>
)

const Dot = ({ kind, children }: { readonly kind: string; readonly children: ComponentChildren }) => (
  <li>
    <svg viewBox="0 0 10 10" aria-hidden="true">
      <circle class={`letter ${kind}`} cx="5" cy="5" r="3.4" />
    </svg>
    {children}
  </li>
)

type Letters = Readonly<Record<string, string>>

const answers: Letters = { N: 'refused', U: 'outcome unknown' }

const rows: Readonly<Record<string, Letters>> = {
  role: { f: 'follower', p: 'pre-candidate', c: 'candidate', L: 'leader', x: 'crashed' },
  'n1 → n2': { V: 'RequestVote', P: 'PreVote', A: 'AppendEntries', H: 'heartbeat', S: 'snapshot', 'v p a s': 'their answers', n: 'no' },
  'client, answer': { 'a–z': 'a command', '?': 'a read', ...answers },
  'runs, n1 | n2': { '^': 'begins', '!': 'ends' },
}

const itemsOf = (letters: Letters): ComponentChildren =>
  Object.entries(letters).map(([letter, words]) => (
    <li key={letter}>
      <code>{letter}</code> {words}
    </li>
  ))

/** What the signs above the lanes of a run mean. */
export const CallsLegend = () => (
  <ul class="legend" aria-label="Signs in the marbles">
    {itemsOf({ 'a–z': 'a command', '→': 'hand over', '+ −': 'add, remove', ...answers })}
  </ul>
)

/** What the letters of the most common rows mean. */
export const RowsLegend = () => (
  <div class="key" role="group" aria-label="Key to the letters">
    {Object.entries(rows).map(([name, letters]) => (
      <ul key={name} class="legend">
        <li>
          <b>{name}</b>
        </li>
        {itemsOf(letters)}
      </ul>
    ))}
  </div>
)
