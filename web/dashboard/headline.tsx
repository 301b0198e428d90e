import { useEffect } from 'preact/hooks'
import type { Dashboard } from '../../streams/kv/dashboard/state.js'
import { Lamp } from '../look/lamp.js'
import { alarmsIn, leaderIn } from './metrics.js'

interface HeadlineProps {
  readonly dashboard: Dashboard
  /** Why the page hears nothing now. */
  readonly lost: string | null
}

const stateOf = ({ dashboard, lost }: HeadlineProps): readonly ['good' | 'bad', string] => {
  if (lost !== null) return ['bad', `${lost} This is its last state.`]
  const { members, server } = dashboard
  const silent = members.filter(({ figures }) => figures === null).map(({ id }) => id)
  const [differing] = members.flatMap(({ figures }) => figures?.hashAlarms ?? [])
  if (differing !== undefined) return ['bad', differing.message]
  const full = alarmsIn(dashboard)
  if (full.length > 0) return ['bad', `The disk is nearly full at ${full.join(', ')}: only deletes are taken until there is room.`]
  return silent.length > 0
    ? ['bad', `${silent.join(', ')} ${silent.length === 1 ? 'does' : 'do'} not answer ${server}.`]
    : ['good', members.length === 1 ? `${server} answers.` : `All ${members.length} servers answer.`]
}

/** Who leads, and whether an operator should look. */
export const Headline = (props: HeadlineProps) => {
  const leader = leaderIn(props.dashboard)
  const [shows, sentence] = stateOf(props)
  const title = leader === null ? 'No server leads' : `${leader.id} leads in term ${leader.figures!.term}`
  useEffect(() => void (document.title = `${title} · rxraft`), [title])
  return (
    <header class="headline">
      <h1 aria-live="polite">{title}</h1>
      <p>
        <Lamp shows={shows}>{sentence}</Lamp>
      </p>
    </header>
  )
}
