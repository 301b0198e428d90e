import * as t from 'io-ts'
import { maxProblemLength } from '../../src/products/store/reduce/rootReducer.js'
import {
  type FeedItem,
  type FeedPage,
  type LastThrow,
  type LiveCommand,
  maxShownCommands,
  type Remark,
} from '../../streams/replica/admin/dashboard.js'
import { shorten } from '../archive/values.js'
import { decoded } from '../client/memberLines.js'
import { Line } from '../replicas/follow.js'
import { count, counted } from '../view/format.js'

/** The feed keeps at most this many characters, which is some ten thousand small commands. */
const maxKeptLength = 16 << 20
const maxChanges = 20
/** The most reducers whose last error stays when older commands are dropped. A replica has the same limit. */
const maxLastErrors = 64

const Patch = t.intersection([t.type({ op: t.string, path: t.array(t.union([t.string, t.number])) }), t.partial({ value: t.unknown })])

/** An item is kept as its JSON, because a shortened text would keep its whole original in memory. */
interface Kept {
  readonly serial: number
  readonly json: string
  /** The text that a filter searches. Null for a remark, which passes each filter. */
  readonly words: string | null
}

const textOf = (value: unknown): string => (value === undefined ? '' : shorten(JSON.stringify(value)))

/** A shorter value would match ordinary words of a message. */
const minHiddenLength = 4

const mask = '•••'

/** A store cuts a long message, so the message may end with the beginning of a value. */
const withoutCutQuote = (message: string, values: ReadonlyArray<string>): string => {
  if (message.length < maxProblemLength) return message
  let end = message.length
  for (const value of values)
    for (let at = Math.max(0, message.length - value.length); at < end; at++) if (value.startsWith(message.slice(at))) end = at
  return end === message.length ? message : message.slice(0, end) + mask
}

/** The message of an error may quote the payload. */
const withoutQuotes = (message: string, payload: unknown): string => {
  const values: string[] = []
  for (const open = [payload]; open.length > 0;) {
    const part = open.pop()
    if (typeof part === 'string' || typeof part === 'number') values.push(String(part), JSON.stringify(String(part)).slice(1, -1))
    else for (const child of Object.values(part ?? {})) open.push(child)
  }
  const hidden = values.filter(({ length }) => length >= minHiddenLength).sort((a, b) => b.length - a.length)
  return hidden.reduce((rest, value) => rest.replaceAll(value, mask), withoutCutQuote(message, hidden))
}

const wordsOf = ({ type, user, isOperator, outcome, changes }: LiveCommand): string =>
  [type, user, isOperator ? 'operator' : '', outcome, ...changes.map(({ path }) => path.join('/'))].join(' ').toLowerCase()

/** The recent commands, which all tabs read. A hidden payload is dropped on arrival. */
export class Feed {
  /** Why no commands arrive now. */
  problem: string | null = null
  private kept: Kept[] = []
  private length = 0
  /** Serials begin at the time, so that they still grow for a page that outlives this process. */
  private serial = Date.now() * 1_000
  private droppedSerial = 0
  private lastIndex = Infinity
  /** The last error of each type. The oldest comes first. */
  private readonly lastErrors = new Map<string, LastThrow & { readonly index: number; readonly serial: number }>()

  constructor(private readonly showsPayloads: boolean) {}

  take(line: Line, at: number): void {
    if ('after' in line) return this.begin(line.after, line.lastErrors ?? [], at)
    this.lastIndex = line.index
    if (line.type !== undefined) this.addCommand(line, line.type, at)
    else this.add({ _tag: 'Remark', at, text: 'A migration or a snapshot has replaced the state. A snapshot skips commands.' })
  }

  /** The newest items after a serial that have all words of the filter. A first request has `after` 0. */
  read(filter: string, after: number): FeedPage {
    const wanted = filter.toLowerCase().split(/\s+/)
    const items = this.kept
      .filter(({ serial, words }) => serial > after && (words === null || wanted.every((word) => words.includes(word))))
      .slice(-maxShownCommands)
      .map(({ json }) => JSON.parse(json) as FeedItem)
      .reverse()
    if (after > 0 && after < this.droppedSerial)
      items.push({ _tag: 'Remark', serial: this.droppedSerial, at: Date.now(), text: 'This tab has missed commands here.' })
    return { items, last: this.serial, problem: this.problem }
  }

  /** The newest comes first. */
  get lastThrows(): ReadonlyArray<LastThrow> {
    return [...this.lastErrors.values()].sort((a, b) => b.index - a.index).map(({ type, at }) => ({ type, at }))
  }

  /**
   * Adds the last errors of replicas, unless it has later ones. A replica of a scan may have applied an error late, so
   * the earliest time counts.
   */
  recall(texts: ReadonlyArray<string>): void {
    const lines = texts.map((text) => decoded(Line, text)).filter((line) => line !== null && 'index' in line)
    lines.sort((a, b) => a.index - b.index || (a.at ?? Number.MAX_VALUE) - (b.at ?? Number.MAX_VALUE))
    for (const line of lines)
      if (line.type !== undefined && line.index > (this.lastErrors.get(line.type)?.index ?? 0))
        this.addCommand(line, line.type, line.at ?? null)
  }

  /** Forgets all items, and why none arrived. */
  clear(): void {
    this.lastErrors.clear()
    this.shrink(0)
    this.problem = null
  }

  /** Forgets the oldest items except the last errors, until at most `length` characters remain. */
  private shrink(length: number): void {
    const spared = new Set(Array.from(this.lastErrors.values(), ({ serial }) => serial))
    this.kept = this.kept.filter(({ serial, json }) => {
      if (this.length <= length || spared.has(serial)) return true
      this.length -= json.length
      this.droppedSerial = Math.max(this.droppedSerial, serial)
      return false
    })
  }

  private begin(after: number, lastErrors: ReadonlyArray<string>, at: number): void {
    this.recall(lastErrors)
    const missed = after - this.lastIndex
    if (missed > 0)
      this.add({
        _tag: 'Remark',
        at,
        text: `Commands may be missing here: the dashboard has not followed ${counted(missed, 'entry', 'entries')} up to ${count(after)}.`,
      })
    if (missed < 0 && this.lastIndex < Infinity)
      this.add({ _tag: 'Remark', at, text: `Commands may appear twice here: the followed replica is only at entry ${count(after)}.` })
    this.lastIndex = after
    this.problem = null
  }

  private addCommand(line: Exclude<Line, { after: number }>, type: string, at: number | null): void {
    const { index, user = null, origin, payload, problem, patches = [] } = line
    const outcome = line.outcome === 'Reduced' ? 'applied' : line.outcome.toLowerCase()
    this.add({
      _tag: 'Command',
      at,
      index,
      type,
      user,
      isOperator: origin === 'operator',
      payload: this.showsPayloads ? textOf(payload) : null,
      outcome,
      problem: problem === undefined ? null : shorten(this.showsPayloads ? problem : withoutQuotes(problem, payload)),
      changes: patches
        .slice(0, maxChanges)
        .filter(Patch.is)
        .map(({ op, path, value }) => ({ op, path: path.map(String), value: textOf(value) })),
      changeCount: line.patches?.length ?? null,
    })
    if (problem === undefined) return
    this.lastErrors.delete(type)
    this.lastErrors.set(type, { type, at, index, serial: this.serial })
    for (const oldest of this.lastErrors.keys()) if (this.lastErrors.size > maxLastErrors) this.lastErrors.delete(oldest)
  }

  private add(item: LiveCommand | Remark): void {
    const serial = ++this.serial
    const json = JSON.stringify({ ...item, serial })
    this.kept.push({ serial, json, words: item._tag === 'Command' ? wordsOf(item) : null })
    if ((this.length += json.length) > maxKeptLength) this.shrink(0.75 * maxKeptLength)
  }
}
