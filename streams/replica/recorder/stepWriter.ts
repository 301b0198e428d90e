import { encodeUtf8 } from '../../../src/platform.js'
import type { RaftEvent } from '../../../src/raft/event.js'
import type { Message } from '../../../src/raft/messages.js'
import { type Entry, numberOf } from '../../../src/raft/state/entry.js'
import type { Run } from '../../../src/raft/state/runs.js'
import { messageByteLength, writeMessage } from '../../wire/message.js'
import { masked } from './masked.js'
import { decodeAscii, tags, type TimedEvent } from './stepLayout.js'

const nothing: ReadonlyArray<never> = []

/** Writes events one after another. A reader must begin where the writer began. */
export class StepWriter {
  private bytes = new Uint8Array(1 << 16)
  private at = 0
  private lastAt = 0
  private readonly names = new Map<string, number>()

  /** The bytes that `take` will give. */
  get length(): number {
    return this.at
  }

  /** The bytes since the last call. They are used again: copy or write them before the next event. */
  take(): Uint8Array {
    const taken = this.bytes.subarray(0, this.at)
    this.at = 0
    return taken
  }

  write({ at, event }: TimedEvent): void {
    switch (event._tag) {
      case 'Flush':
        return this.begin(tags.Flush, at)
      case 'HeartbeatDue':
        this.begin(tags.HeartbeatDue, at)
        return this.number(event.generation)
      case 'Persisted':
        this.begin(tags.Persisted, at)
        return this.number(event.seq)
      case 'Applied':
        this.begin(tags.Applied, at)
        return this.number(event.index)
      case 'ReadRequested':
        this.begin(tags.ReadRequested, at)
        return this.number(event.request)
      case 'Proposed':
        this.begin(event.isResent === true ? tags.Resent : tags.Proposed, at)
        this.number(event.request)
        return this.lengths(event.commands)
      case 'Received':
        if (event.message._tag === 'InstallSnapshot') return this.other(at, event)
        this.begin(tags.Received, at)
        this.optionalName(event.incarnation)
        this.run(event.run)
        return this.message(event.message)
      default:
        return this.other(at, event)
    }
  }

  private begin(tag: number, at: number): void {
    this.reserve(1)
    this.bytes[this.at++] = tag
    this.number(at - this.lastAt)
    this.lastAt = at
  }

  /** A rare event, as JSON. */
  private other(at: number, event: RaftEvent): void {
    this.begin(tags.Other, at)
    const text = masked(JSON.stringify(event, lengthOfBytes))
    const bytes = encodeUtf8(text)
    this.number(bytes.length)
    this.reserve(bytes.length)
    this.bytes.set(bytes, this.at)
    this.at += bytes.length
  }

  private message(message: Exclude<Message, { readonly _tag: 'InstallSnapshot' }>): void {
    const bare = withoutCommands(message)
    const length = messageByteLength(bare)
    this.number(length)
    this.reserve(length)
    this.at = writeMessage(bare, this.bytes, this.at)
    if (message._tag === 'AppendEntries') this.entries(message.entries)
    if (message._tag === 'Propose') this.lengths(message.commands)
  }

  private entries(entries: ReadonlyArray<Entry>): void {
    this.number(entries.length)
    for (const { kind, term, size, command } of entries) {
      this.number(numberOf(kind))
      this.number(term)
      this.number(size)
      if (kind !== 'configuration') continue
      this.reserve(size)
      this.bytes.set(encodeUtf8(masked(decodeAscii(command))), this.at)
      this.at += size
    }
  }

  private lengths(commands: ReadonlyArray<Uint8Array>): void {
    this.number(commands.length)
    for (const { length } of commands) this.number(length)
  }

  private run(run: Run | null | undefined): void {
    this.optionalName(run?.nonce ?? (run as null | undefined))
    if (run === null || run === undefined) return
    this.number(run.number)
    this.number(run.found)
    this.number(run.written)
    this.number(run.version ?? 0)
    this.number(run.stateMachineVersion ?? 0)
  }

  /** 0: left out; 1: null; a higher one is a name. A new name follows its number. */
  private optionalName(name: string | null | undefined): void {
    if (name === undefined || name === null) return this.number(name === null ? 1 : 0)
    const known = this.names.get(name)
    if (known !== undefined) return this.number(known)
    const number = this.names.size + 2
    this.names.set(name, number)
    this.number(number)
    this.number(name.length)
    this.reserve(name.length)
    for (let i = 0; i < name.length; i++) this.bytes[this.at++] = name.charCodeAt(i)
  }

  private number(n: number): void {
    this.reserve(8)
    let rest = n
    while (rest > 0x7f) {
      this.bytes[this.at++] = (rest % 128) | 0x80
      rest = Math.floor(rest / 128)
    }
    this.bytes[this.at++] = rest
  }

  private reserve(length: number): void {
    if (this.at + length <= this.bytes.length) return
    const larger = new Uint8Array(2 * (this.at + length))
    larger.set(this.bytes.subarray(0, this.at))
    this.bytes = larger
  }
}

/** Replaces bytes in the object that holds them. Before it hears of a Buffer, JSON makes an array of all its bytes. */
const lengthOfBytes = (_: string, value: unknown): unknown =>
  typeof value !== 'object' || value === null || Array.isArray(value)
    ? value
    : Object.fromEntries(Object.entries(value).map(([name, held]) => [name, held instanceof Uint8Array ? { length: held.length } : held]))

/** An object of its own: a spread costs many times as much. */
const withoutCommands = (message: Exclude<Message, { readonly _tag: 'InstallSnapshot' }>): Message => {
  if (message._tag === 'AppendEntries') {
    const { from, to, seq, term, leaderId, prevLogIndex, prevLogTerm, leaderCommit } = message
    return { _tag: 'AppendEntries', from, to, seq, term, leaderId, prevLogIndex, prevLogTerm, entries: nothing, leaderCommit }
  }
  if (message._tag === 'Propose') {
    const { from, to, seq, term, heard } = message
    return { _tag: 'Propose', from, to, seq, term, heard, commands: nothing }
  }
  return message
}
