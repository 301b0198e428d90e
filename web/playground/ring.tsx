import type { NodeId } from '../../src/raft/ids.js'
import { signOf } from '../../streams/testing/scenario/results.js'
import { kinds } from '../../streams/testing/picture/style.js'
import type { PlaygroundMachine } from '../../streams/testing/playground/machine.js'
import type { Playing, InFlight } from '../../streams/testing/playground/playing.js'
import { nameOf } from '../../streams/testing/simulate/names.js'
import { Links, type Point } from './links.js'
import { type Session, type Tool } from './session.js'
import { describeDeed } from './words.js'

/** Half the side of the picture, and the distance of the servers from its middle. */
const half = 100
const radius = 72
const serverRadius = 17

/** The first server stands at the top, and the next ones follow clockwise. */
const positionIn = (id: NodeId, ids: ReadonlyArray<NodeId>): Point => {
  const angle = (2 * Math.PI * ids.indexOf(id)) / ids.length - Math.PI / 2
  return { x: half + radius * Math.cos(angle), y: half + radius * Math.sin(angle) }
}

interface RingProps {
  readonly session: Session
  /** The group that is shown. */
  readonly run: Playing
  readonly tool: Tool
  /** Nothing moves by itself: a message stands in the middle of its way. */
  readonly isCalm: boolean
  readonly onUse: (id: NodeId) => void
  readonly onCut: (a: NodeId, b: NodeId) => void
}

/**
 * The servers in a ring, and the messages between them. A click on a server uses the tool on it. A click on a line cuts
 * it, or heals it.
 */
export const Ring = ({ session, run, tool, isCalm, onUse, onCut }: RingProps) => {
  const { clockMs, script, runs } = session
  const { machines, inFlight } = run
  const ids = machines.map(({ id }) => id)
  /** A machine has the same position in all groups. */
  const all = runs.length === 1 ? ids : Array.from({ length: script.servers }, (_, i) => nameOf(i + 1))
  const positionOf = (id: NodeId): Point => positionIn(id, all)
  return (
    <div class="ring">
      <svg viewBox={`0 0 ${2 * half} ${2 * half}`} aria-hidden="true">
        {ids.flatMap((a, i) =>
          ids.slice(i + 1).map((b) => <Link key={`${a} ${b}`} from={positionOf(a)} to={positionOf(b)} isCut={run.isCut(a, b)} />),
        )}
        {inFlight.map((message, i) => (
          <Letter key={i} {...message} {...{ positionOf, clockMs, isCalm }} isLost={isLost(run, message)} />
        ))}
        {machines.map((machine) => (
          <TimerArc
            key={machine.id}
            at={positionOf(machine.id)}
            {...{ machine, clockMs, isCalm }}
            leads={roleOf(run, machine) === 'Leader'}
          />
        ))}
      </svg>
      {machines.map((machine) => (
        <ServerButton key={machine.id} at={positionOf(machine.id)} {...{ session, run, machine, tool, onUse }} />
      ))}
      <Links {...{ run, positionOf, onCut }} radius={serverRadius + 3} />
    </div>
  )
}

/** The role of a server, or that it does not run. */
export const roleOf = (run: Playing, { id, running }: PlaygroundMachine) =>
  running === null ? 'Down' : (run.stateOf(id)?.role._tag ?? 'Follower')

const isLost = (run: Playing, { message: { from, to } }: InFlight): boolean =>
  run.isCut(from, to) || run.machines.find(({ id }) => id === to)?.running === null

const Link = ({ from, to, isCut }: { readonly from: Point; readonly to: Point; readonly isCut: boolean }) => (
  <line class={isCut ? 'link cut' : 'link'} x1={from.x} y1={from.y} x2={to.x} y2={to.y} />
)

interface LetterProps extends InFlight {
  readonly positionOf: (id: NodeId) => Point
  readonly clockMs: number
  readonly isCalm: boolean
  readonly isLost: boolean
}

/** A message on its way: full for a request, a ring for an answer. A lost one fades. */
const Letter = ({ message, fromMs, untilMs, positionOf, clockMs, isCalm, isLost }: LetterProps) => {
  const [from, to] = [positionOf(message.from), positionOf(message.to)]
  const part = isCalm ? 0.5 : Math.min(1, Math.max(0, (clockMs - fromMs) / (untilMs - fromMs)))
  const sign = signOf(message)
  const kind = kinds.find(({ signs }) => signs.includes(sign))?.name ?? 'beat'
  return (
    <circle
      class={`letter ${kind}${'re' in message ? ' answer' : ''}`}
      cx={from.x + (to.x - from.x) * part}
      cy={from.y + (to.y - from.y) * part}
      r={sign === 'A' ? 3.4 : 2.6}
      opacity={isLost ? Math.max(0, 1 - 2 * part) : 1}
    />
  )
}

interface TimerArcProps {
  readonly at: Point
  readonly machine: PlaygroundMachine
  readonly clockMs: number
  readonly isCalm: boolean
  readonly leads: boolean
}

/** The time that is left until the server stands for election, as a part of a circle. */
const TimerArc = ({ at, machine: { timer, running }, clockMs, isCalm, leads }: TimerArcProps) => {
  if (timer === null || running === null || leads) return null
  const part = Math.min(1, Math.max(0, (timer.untilMs - clockMs) / (timer.untilMs - timer.fromMs)))
  const left = isCalm ? Math.ceil(part * 4) / 4 : part
  return (
    <circle
      class="timer"
      cx={at.x}
      cy={at.y}
      r={serverRadius + 2.5}
      pathLength={1}
      stroke-dasharray={`${left} 1`}
      transform={`rotate(-90 ${at.x} ${at.y})`}
    />
  )
}

interface ServerButtonProps {
  readonly at: Point
  readonly session: Session
  readonly run: Playing
  readonly machine: PlaygroundMachine
  readonly tool: Tool
  readonly onUse: (id: NodeId) => void
}

const ServerButton = ({ at, session, run, machine, tool, onUse }: ServerButtonProps) => {
  const { id, isCutOff, fsyncMs } = machine
  const role = roleOf(run, machine)
  const term = run.stateOf(id)?.currentTerm ?? 0
  const isMember = session.isMember(id, run)
  const marks = [isCutOff ? 'cut off' : '', fsyncMs > session.script.fsyncMs ? 'slow disk' : '', isMember ? '' : 'no member'].filter(
    Boolean,
  )
  const [deed, detail] = session.deedOf(tool, id, run)
  return (
    <button
      type="button"
      class={`server ${role}${isMember ? '' : ' outside'}`}
      style={{ left: `${at.x / 2}%`, top: `${at.y / 2}%`, width: `${serverRadius}%` }}
      title={`${id}: ${describeDeed(deed, detail)}`}
      onClick={() => onUse(id)}
    >
      <b>{id}</b>
      <span class="term">term {term}</span>
      {marks.length > 0 && <small>{marks.join(', ')}</small>}
      <span class="unseen">
        {role}: {describeDeed(deed, detail)}
      </span>
    </button>
  )
}
