import { either } from 'fp-ts'
import { decodeUtf8 } from '../../../src/platform.js'
import type { RaftEvent } from '../../../src/raft/event.js'
import type { AppendEntries, Message, Propose } from '../../../src/raft/messages.js'
import { type Entry, kindOf } from '../../../src/raft/state/entry.js'
import type { Run } from '../../../src/raft/state/runs.js'
import { decodeMessage } from '../../wire/message.js'
import { unknownBytes } from './masked.js'
import { decodeAscii, tags, type TimedEvent } from './stepLayout.js'

/** Reads what one writer wrote, one piece after another. */
export class StepReader {
  private bytes: Uint8Array = new Uint8Array(0)
  private at = 0
  private lastAt = 0
  private readonly names: string[] = []

  /** The events in the next piece. Throws a `RangeError` if they are damaged. */
  read(bytes: Uint8Array): ReadonlyArray<TimedEvent> {
    this.bytes = bytes
    this.at = 0
    const events: TimedEvent[] = []
    while (this.at < bytes.length) {
      const tag = bytes[this.at++]
      this.lastAt += this.number()
      events.push({ at: this.lastAt, event: this.event(tag) })
    }
    if (this.at > bytes.length) throw damaged()
    return events
  }

  private event(tag: number | undefined): RaftEvent {
    switch (tag) {
      case tags.Other: {
        const text = decodeUtf8(this.next(this.number()))
        const event = JSON.parse(text, (_, value: unknown) => (isLength(value) ? unknownBytes(value.length) : value)) as RaftEvent
        // Release 0.8.0 recorded a `LagChanged` as a `Paused` with `lagMs`.
        return event._tag === 'Paused' && 'lagMs' in event ? { _tag: 'LagChanged', lagMs: Number(event.lagMs) } : event
      }
      case tags.Flush:
        return { _tag: 'Flush' }
      case tags.HeartbeatDue:
        return { _tag: 'HeartbeatDue', generation: this.number() }
      case tags.Persisted:
        return { _tag: 'Persisted', seq: this.number() } as RaftEvent
      case tags.Applied:
        return { _tag: 'Applied', index: this.number() } as RaftEvent
      case tags.ReadRequested:
        return { _tag: 'ReadRequested', request: this.number() }
      case tags.Proposed:
        return { _tag: 'Proposed', request: this.number(), commands: this.commands() }
      case tags.Resent:
        return { _tag: 'Proposed', request: this.number(), commands: this.commands(), isResent: true }
      case tags.Received: {
        const incarnation = this.optionalName()
        const run = this.run()
        const message = this.message()
        return {
          _tag: 'Received',
          message,
          ...(incarnation !== undefined && { incarnation }),
          ...(run !== undefined && { run }),
        } as RaftEvent
      }
      default:
        throw damaged()
    }
  }

  private message(): Message {
    const read = decodeMessage(this.next(this.number()))
    if (either.isLeft(read)) throw damaged()
    const message = read.right as Message
    if (message._tag === 'AppendEntries') return { ...message, entries: this.entries() } satisfies AppendEntries
    return message._tag === 'Propose' ? ({ ...message, commands: this.commands() } satisfies Propose) : message
  }

  private entries(): ReadonlyArray<Entry> {
    return this.list(() => {
      const kind = kindOf(this.number())
      const term = this.number()
      const size = this.number()
      return { term, kind, size, command: kind === 'configuration' ? this.next(size).slice() : unknownBytes(size) } as Entry
    })
  }

  private commands(): ReadonlyArray<Uint8Array> {
    return this.list(() => unknownBytes(this.number()))
  }

  private list<A>(read: () => A): ReadonlyArray<A> {
    const count = this.number()
    const items: A[] = []
    while (items.length < count && this.at <= this.bytes.length) items.push(read())
    return items
  }

  private run(): Run | null | undefined {
    const nonce = this.optionalName()
    if (nonce === undefined || nonce === null) return nonce
    const [number, found, written, version, stateMachineVersion] = [
      this.number(),
      this.number(),
      this.number(),
      this.number(),
      this.number(),
    ]
    return { number, nonce, found, written, ...(version > 0 && { version }), ...(stateMachineVersion > 0 && { stateMachineVersion }) }
  }

  private optionalName(): string | null | undefined {
    const number = this.number()
    if (number < 2) return number === 1 ? null : undefined
    if (number - 2 === this.names.length) this.names.push(decodeAscii(this.next(this.number())))
    return this.names[number - 2]
  }

  private next(length: number): Uint8Array {
    const from = this.at
    this.at += length
    if (this.at > this.bytes.length) throw damaged()
    return this.bytes.subarray(from, this.at)
  }

  private number(): number {
    let n = 0
    for (let unit = 1; ; unit *= 128) {
      const byte = this.bytes[this.at++] ?? 0
      n += (byte & 0x7f) * unit
      if (byte < 0x80) return n
    }
  }
}

const isLength = (value: unknown): value is { readonly length: number } =>
  typeof value === 'object' && value !== null && !Array.isArray(value) && 'length' in value && Object.keys(value).length === 1

const damaged = (): RangeError => new RangeError('The recorded steps are damaged.')
