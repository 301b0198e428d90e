import { byCodeUnit, type NodeId, nodeId } from '../../../src/raft/ids.js'
import type { Message } from '../../../src/raft/messages.js'
import type { Span } from '../scenario/row.js'
import { messageOf } from '../trace/eventOf.js'
import type { TraceLine, TraceMessage } from '../trace/line.js'
import { draw } from './draw.js'
import type { Shown, ShownStep } from './scene.js'

/** A reader cannot follow more messages in one picture. */
export const maxMessages = 200

/** So many applied indexes fit side by side on a band. */
const maxApplied = 24

/** A message that left in the time of the picture. `arrivedAt` is null until it arrives. */
interface Sending {
  readonly id: NodeId
  readonly at: number
  readonly message: Message
  arrivedAt: number | null
}

/** A server since its last start, as far as the trace shows. */
interface TracedServer {
  readonly id: NodeId
  lastAt: number
  after: ShownStep['after']
  /** The last write that was asked for, the last one that is done, and the time since which the disk writes. */
  asked: number
  done: number
  writingSince: number
  /** Messages that wait for a write. */
  waiting: TraceLine['send']
}

/** The name of a message, which shows which of them arrived. Commit notices differ only in their commitIndex. */
const nameOf = (message: TraceMessage): string =>
  `${message._tag} ${message.from} ${message.to} ${'re' in message ? message.re : 'seq' in message ? message.seq : ''}` +
  ('leaderCommit' in message ? ` ${message.leaderCommit}` : '')

/** Reads a trace line by line, and draws the part of it between two times. All servers must have one clock. */
export class RecordedRun {
  private readonly servers = new Map<string, TracedServer>()
  private readonly sendings = new Map<string, Sending>()
  private readonly sent: Sending[] = []
  /** The state of each server at the beginning of the picture. */
  private readonly first = new Map<NodeId, Shown>()
  private readonly shown: Shown[] = []
  /** The index up to which each server has applied, whenever that changes. */
  private readonly applied: { readonly at: number; readonly id: NodeId; readonly command: string }[] = []
  private endMs = 0

  constructor(private readonly asked: Span) {}

  /** Reads a whole trace. */
  static of(lines: ReadonlyArray<TraceLine>, span: Span): RecordedRun {
    const run = new RecordedRun(span)
    for (const line of lines) run.see(line)
    return run
  }

  /** The time of the picture. It ends with the trace at the latest. */
  get span(): Span {
    return { fromMs: this.asked.fromMs, untilMs: Math.min(this.asked.untilMs, this.endMs) }
  }

  get messages(): number {
    return this.sent.length
  }

  see(line: TraceLine): void {
    const { at, event, write, send, apply, restore } = line
    const server = this.serverOf(line)
    const { id } = server
    const after = { role: { _tag: line.after.role }, currentTerm: line.after.currentTerm }
    this.endMs = at + 1
    if (event._tag === 'Received') {
      const sending = this.sendings.get(nameOf(event.message))
      if (sending !== undefined) sending.arrivedAt ??= at
    }
    this.show({ _tag: 'Stepped', at, id, step: { event, effects: [], before: server.after, after } })
    server.after = after
    server.lastAt = at
    if (event._tag === 'Persisted') this.written(server, event.seq)
    if (write !== null) {
      if (server.asked === server.done) server.writingSince = at
      server.asked = write
    }
    server.waiting = [...server.waiting, ...send].filter((sending) => !this.leaves(server, sending))
    if (restore !== null) this.show({ _tag: 'Restored', at, id, command: '' })
    if (this.isWithin(at))
      for (const { firstIndex, count } of apply)
        this.applied.push({ at: at - this.asked.fromMs, id, command: String(firstIndex + count - 1) })
  }

  /** A second `Started` means that the server has crashed after its last step. */
  private serverOf({ id: name, at, event }: TraceLine): TracedServer {
    const known = this.servers.get(name)
    if (known !== undefined && event._tag !== 'Started') return known
    const id = nodeId(name)
    if (known !== undefined) {
      this.wrote(known, false)
      this.show({ _tag: 'Stopped', at: known.lastAt, id })
    }
    const after = { role: { _tag: 'Follower' }, currentTerm: 0 } as const
    const server: TracedServer = { id, lastAt: at, after, asked: 0, done: 0, writingSince: at, waiting: [] }
    this.servers.set(name, server)
    return server
  }

  private written(server: TracedServer, seq: number): void {
    this.wrote(server, true)
    server.done = seq
    server.writingSince = server.lastAt
  }

  /** The time since the last write was done, if the disk had something to write. */
  private wrote({ id, lastAt, asked, done, writingSince }: TracedServer, isDone: boolean): void {
    const fromMs = Math.max(writingSince, this.asked.fromMs)
    const forMs = lastAt - fromMs
    if (asked === done || forMs <= 0) return
    this.show({ _tag: 'Writing', at: fromMs, id, forMs })
    if (isDone) this.show({ _tag: 'Written', at: fromMs, id, forMs })
  }

  /** False if the message still waits for a write. */
  private leaves({ id, lastAt: at, done }: TracedServer, { message, after }: TraceLine['send'][number]): boolean {
    if (after !== null && after > done) return false
    if (this.isWithin(at)) {
      const sending = { id, at: at - this.asked.fromMs, message: messageOf(message), arrivedAt: null }
      this.sendings.set(nameOf(message), sending)
      this.sent.push(sending)
    }
    return true
  }

  private isWithin(at: number): boolean {
    return at >= this.asked.fromMs && at < this.asked.untilMs
  }

  private show(shown: Shown): void {
    const { fromMs } = this.asked
    if (this.isWithin(shown.at)) this.shown.push({ ...shown, at: shown.at - fromMs })
    else if (shown.at >= fromMs) return
    else if (shown._tag === 'Stopped') this.first.delete(shown.id)
    else if (shown._tag === 'Stepped') {
      const step = { event: { _tag: 'Flush' }, effects: [], before: { role: { _tag: 'Follower' } }, after: shown.step.after } as const
      this.first.set(shown.id, { ...shown, at: 0, step })
    }
  }

  /** The longest part of its time that has no more than `maxMessages`: the first one, or the last one. */
  part(isLast: boolean): Span {
    const { fromMs, untilMs } = this.span
    if (this.sent.length <= maxMessages) return this.span
    return isLast
      ? { fromMs: Math.min(untilMs - 1, fromMs + this.sent.at(-maxMessages - 1)!.at + 1), untilMs }
      : { fromMs, untilMs: Math.max(fromMs + 1, fromMs + this.sent[maxMessages]!.at) }
  }

  /** The last of those that would stand closer to each other than `apartMs`. */
  private appliedApart(apartMs: number): ReadonlyArray<Shown> {
    const next = new Map<NodeId, number>()
    return this.applied
      .toReversed()
      .filter(({ id, at }) => {
        const isApart = at + apartMs <= (next.get(id) ?? Number.POSITIVE_INFINITY)
        if (isApart) next.set(id, at)
        return isApart
      })
      .map((applied) => ({ _tag: 'Applied', ...applied }))
  }

  draw(title: string): string {
    const { fromMs, untilMs } = this.span
    const lengthMs = untilMs - fromMs
    const messages = this.sent.flatMap(({ id, at, message, arrivedAt }): ReadonlyArray<Shown> => {
      if (arrivedAt === null) return [{ _tag: 'Sent', at, id, message }]
      // It is still in flight at the end of the picture.
      if (arrivedAt >= untilMs) return []
      return [
        { _tag: 'Sent', at, id, message },
        { _tag: 'Arrived', at: arrivedAt - fromMs, id: message.to, message },
      ]
    })
    const happenings = [...this.first.values(), ...this.shown, ...this.appliedApart(lengthMs / maxApplied), ...messages]
    const ids = [...new Set(happenings.map(({ id }) => id))].sort(byCodeUnit)
    const leaders = happenings.flatMap((h) =>
      h._tag === 'Stepped' && h.step.after.role._tag === 'Leader' && h.step.before.role._tag !== 'Leader'
        ? [`${h.id} leads in term ${h.step.after.currentTerm}, from ${fromMs + h.at} ms on.`]
        : [],
    )
    return draw({
      title,
      description: [`What ${ids.join(', ')} did from ${fromMs} to ${untilMs} ms.`, ...leaders].join(' '),
      ids,
      happenings,
      ruler: { parts: [{ fromMs: 0, ms: lengthMs, isWord: false }], lengthMs, columnMs: 1 },
      beginsAtMs: fromMs,
      cuts: [],
    })
  }
}

/** Says what is wrong if the servers of a trace had several clocks; otherwise null. */
export const severalClocks = (lines: ReadonlyArray<TraceLine>): string | null => {
  const early = lines.findIndex(({ at }, i) => i > 0 && at < lines[i - 1]!.at)
  return early < 0 ? null : `Line ${early + 1} is earlier than the line before it: a picture needs servers that have one clock.`
}
