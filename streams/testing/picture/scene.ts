import type { NodeId } from '../../../src/raft/ids.js'
import type { Message } from '../../../src/raft/messages.js'
import type { Role } from '../../../src/raft/state/role.js'
import type { Seen } from '../scenario/happening.js'
import { signOf } from '../scenario/results.js'

/** The part of a step that a picture shows. */
export interface ShownStep {
  readonly event: { readonly _tag: string }
  readonly effects: ReadonlyArray<{ readonly _tag: string }>
  readonly before: { readonly role: Pick<Role, '_tag'> }
  readonly after: { readonly role: Pick<Role, '_tag'>; readonly currentTerm: number }
}

/** What happened to a server, as far as a picture shows it. Each `Happening` of a scenario is one. */
export type Shown = { readonly at: number; readonly id: NodeId } & (
  Exclude<Seen, { readonly _tag: 'Stepped' }> | { readonly _tag: 'Stepped'; readonly step: ShownStep }
)

/** A time in which a server has one role in one term. */
export interface Band {
  readonly id: NodeId
  readonly fromMs: number
  readonly untilMs: number
  readonly role: Role['_tag']
  readonly term: number
}

/** A message. `toMs` is null if it never arrives. `sign` is as in a row; `h` answers a heartbeat. */
export interface Arrow {
  readonly from: NodeId
  readonly to: NodeId
  readonly fromMs: number
  readonly toMs: number | null
  readonly sign: string
}

/** A time of an election timer, or of a write. */
export interface Wait {
  readonly id: NodeId
  readonly fromMs: number
  readonly untilMs: number
  /** The timer fired, or the write was done. */
  readonly isOver: boolean
}

/** Signs at one instant. */
export interface Mark {
  readonly id: NodeId
  readonly at: number
  readonly signs: string
}

/** What a picture shows, without coordinates and colours. */
export interface Scene {
  readonly bands: ReadonlyArray<Band>
  readonly arrows: ReadonlyArray<Arrow>
  readonly timers: ReadonlyArray<Wait>
  readonly writes: ReadonlyArray<Wait>
  readonly asked: ReadonlyArray<Mark>
  readonly answered: ReadonlyArray<Mark>
  readonly applied: ReadonlyArray<Mark>
  readonly crashes: ReadonlyArray<Mark>
}

/** Reads the scene from what happened up to `lengthMs`. */
export const sceneOf = (ids: ReadonlyArray<NodeId>, happenings: ReadonlyArray<Shown>, lengthMs: number): Scene => {
  const of = (id: NodeId): ReadonlyArray<Shown> => happenings.filter((h) => h.id === id)
  const marks = (signs: (h: Shown) => string): ReadonlyArray<Mark> => ids.flatMap((id) => marksOf(id, of(id), signs))
  return {
    bands: ids.flatMap((id) => bandsOf(id, of(id), lengthMs)),
    arrows: arrowsOf(happenings, lengthMs),
    timers: ids.flatMap((id) => timersOf(id, of(id), lengthMs)),
    writes: ids.flatMap((id) => writesOf(id, of(id), lengthMs)),
    asked: marks((h) => (h._tag === 'Asked' ? h.sign : '')),
    answered: marks((h) => (h._tag === 'Answered' ? h.sign : '')),
    applied: marks((h) => (h._tag === 'Applied' ? h.command : h._tag === 'Restored' ? 'S' : '')),
    crashes: marks((h) => (h._tag === 'Stopped' ? 'x' : '')),
  }
}

const marksOf = (id: NodeId, happenings: ReadonlyArray<Shown>, signs: (h: Shown) => string): ReadonlyArray<Mark> => {
  const marks = new Map<number, string>()
  for (const h of happenings) if (signs(h) !== '') marks.set(h.at, (marks.get(h.at) ?? '') + signs(h))
  return [...marks].map(([at, signs]) => ({ id, at, signs }))
}

/** The same time, over at `at` at the latest. */
const until = <T extends { readonly untilMs: number }>(at: number, time: T): T => (time.untilMs > at ? { ...time, untilMs: at } : time)

const bandsOf = (id: NodeId, happenings: ReadonlyArray<Shown>, lengthMs: number): ReadonlyArray<Band> => {
  const bands: Band[] = []
  for (const h of happenings) {
    if (h._tag === 'Stopped') bands.push(...bands.splice(-1).map((last) => until(h.at, last)))
    if (h._tag !== 'Stepped') continue
    const { role, currentTerm: term } = h.step.after
    const last = bands.at(-1)
    if (last?.untilMs === lengthMs && last.role === role._tag && last.term === term) continue
    bands.push(...bands.splice(-1).map((last) => until(h.at, last)))
    bands.push({ id, fromMs: h.at, untilMs: lengthMs, role: role._tag, term })
  }
  return bands.filter(({ fromMs, untilMs }) => untilMs > fromMs)
}

const isAnswer = (message: Message): boolean => 're' in message

/** The name of a request; its answer has the same. */
const askedIn = (message: Message): string =>
  're' in message ? `${message.to} ${message.from} ${message.re}` : `${message.from} ${message.to} ${'seq' in message ? message.seq : ''}`

const arrowsOf = (happenings: ReadonlyArray<Shown>, lengthMs: number): ReadonlyArray<Arrow> => {
  const arrivals = new Map<Message, number>()
  for (const h of happenings) if (h._tag === 'Arrived') arrivals.set(h.message, h.at)
  const heartbeats = new Set(happenings.flatMap((h) => (h._tag === 'Sent' && signOf(h.message) === 'H' ? [askedIn(h.message)] : [])))
  const delayMs = Math.max(
    1,
    ...happenings.flatMap((h) => (h._tag === 'Sent' && arrivals.has(h.message) ? [arrivals.get(h.message)! - h.at] : [])),
  )
  const arrows = happenings.flatMap((h): ReadonlyArray<Arrow> => {
    if (h._tag !== 'Sent') return []
    const toMs = arrivals.get(h.message) ?? null
    // At the end of a picture, a message may still be in flight.
    if (toMs === null && h.at + delayMs >= lengthMs) return []
    return [
      {
        from: h.id,
        to: h.message.to,
        fromMs: h.at,
        toMs,
        sign: isAnswer(h.message) && heartbeats.has(askedIn(h.message)) ? 'h' : signOf(h.message),
      },
    ]
  })
  const keyOf = ({ from, to, fromMs, toMs, sign }: Arrow): string => `${from} ${to} ${fromMs} ${toMs} ${sign}`
  return [...new Map(arrows.map((arrow) => [keyOf(arrow), arrow])).values()]
}

const timersOf = (id: NodeId, happenings: ReadonlyArray<Shown>, lengthMs: number): ReadonlyArray<Wait> => {
  const timers: Wait[] = []
  for (const h of happenings) {
    if (h._tag === 'Stopped') timers.push(...timers.splice(-1).map((last) => until(h.at, last)))
    if (h._tag !== 'Stepped') continue
    const { event, effects, before, after } = h.step
    const leads = after.role._tag === 'Leader'
    if (event._tag === 'ElectionTimedOut' && before.role._tag !== 'Leader') {
      // A trace does not record when the timer was armed: then only its end is shown.
      timers.push({ ...(timers.pop() ?? { id, fromMs: h.at }), untilMs: h.at, isOver: true })
    } else if (leads && before.role._tag !== 'Leader') timers.push(...timers.splice(-1).map((last) => until(h.at, last)))
    if (leads || !effects.some(({ _tag }) => _tag === 'ArmElectionTimer')) continue
    timers.push(...timers.splice(-1).map((last) => until(h.at, last)))
    timers.push({ id, fromMs: h.at, untilMs: lengthMs, isOver: false })
  }
  return timers.filter(({ fromMs, untilMs, isOver }) => isOver || untilMs > fromMs)
}

const writesOf = (id: NodeId, happenings: ReadonlyArray<Shown>, lengthMs: number): ReadonlyArray<Wait> => {
  const writes: Wait[] = []
  for (const h of happenings) {
    if (h._tag === 'Stopped') writes.push(...writes.splice(-1).map((last) => until(h.at, last)))
    if (h._tag === 'Writing' && h.forMs > 0) writes.push({ id, fromMs: h.at, untilMs: Math.min(lengthMs, h.at + h.forMs), isOver: false })
    if (h._tag === 'Written' && h.forMs > 0) writes.push({ ...writes.pop()!, isOver: true })
  }
  return writes
}
