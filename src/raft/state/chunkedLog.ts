import { after, before, type LogIndex, logIndex, maxIndex, type Term } from '../ids.js'
import { type Configuration, isAnonymous, versionOf } from './configuration.js'
import { configurationIn, type Entry } from './entry.js'
import { type Log, type LogBase, type ReadLimit, startsUpTo } from './log.js'
import { knowsHistories } from './version.js'

/**
 * A log that begins after `base`.
 *
 * @example
 * const base: LogBase = { index: logIndex(0), term: term(0), configuration: votersOnly([nodeId('n1')]) }
 * logFrom(base).lastIndex // 0
 */
export const logFrom = (base: LogBase, entries: ReadonlyArray<Entry> = []): Log =>
  new ChunkedLog(base, [], base.index, base.index, 0, 0, none, {
    index: base.index,
    configuration: base.configuration,
    former: null,
  }).append(entries)

/** The rest of `log` after a snapshot (Figure 13, 6 and 7): the entries after its last included one, or nothing. */
export const logAfter = (log: Log, { base, keepsSuffix }: { readonly base: LogBase; readonly keepsSuffix: boolean }): Log =>
  keepsSuffix ? log.compactTo(base.index) : logFrom(base)

const chunkBits = 10
const chunkLength = 1 << chunkBits
const none: ReadonlyArray<Entry> = []
const unlimited: ReadLimit = { maxEntries: Infinity, maxBytes: Infinity }

/**
 * A run of up to `chunkLength` entries. Append-only: a log that ends before the chunk does
 * takes a copy to append to, so several logs may share what they have in common.
 */
interface Chunk {
  /** Undefined in the slots that compaction gave up. */
  readonly entries: (Entry | undefined)[]
  /** The bytes of all commands in this log before the chunk. */
  readonly bytesBefore: number
}

/** The configurations of a log, latest first, so that truncation only has to let go of the head. */
interface ConfigurationAt {
  readonly index: LogIndex
  readonly configuration: Configuration
  readonly former: ConfigurationAt | null
}

class ChunkedLog implements Log {
  readonly lastTerm: Term

  /**
   * Entry `index` stands in `chunks[(index - 1 - origin) >> chunkBits]`. Compaction moves `origin`
   * by whole chunks, which stay shared; the array `chunks` is shared in the same way as a chunk is.
   */
  constructor(
    readonly base: LogBase,
    private readonly chunks: Chunk[],
    private readonly origin: number,
    readonly lastIndex: LogIndex,
    /** The bytes of all commands before the base, and up to the end. */
    private readonly bytesBefore: number,
    private readonly bytesInAll: number,
    /**
     * The entries that were appended last, as they came. They end where the log ends. Disk, followers and state machine
     * mostly ask for these.
     */
    private readonly appended: ReadonlyArray<Entry>,
    private readonly configurations: ConfigurationAt,
  ) {
    this.lastTerm = this.termAt(lastIndex) ?? base.term
  }

  get bytes(): number {
    return this.bytesInAll - this.bytesBefore
  }

  get configuration(): Configuration {
    return this.configurations.configuration
  }
  get configurationIndex(): LogIndex {
    return this.configurations.index
  }

  configurationAt(index: LogIndex): Configuration {
    let at = this.configurations
    while (at.index > index && at.former !== null) at = at.former
    return at.configuration
  }

  at(index: LogIndex): Entry | undefined {
    if (index <= this.base.index || index > this.lastIndex) return undefined
    const slot = index - 1 - this.origin
    return this.chunks[slot >> chunkBits]?.entries[slot & (chunkLength - 1)]
  }

  termAt(index: LogIndex): Term | null {
    if (index === this.base.index) return this.base.term
    return this.at(index)?.term ?? null
  }

  from(index: LogIndex, { maxEntries, maxBytes }: ReadLimit = unlimited): ReadonlyArray<Entry> {
    const first = maxIndex(index, after(this.base.index))
    const count = Math.min(this.lastIndex - first + 1, maxEntries)
    if (count <= 0) return none
    const { appended } = this
    const isAppended = count === appended.length && first + count - 1 === this.lastIndex
    const entries = isAppended ? appended : this.copy(first, count)
    return maxBytes === Infinity ? entries : within(entries, maxBytes)
  }

  private copy(first: LogIndex, count: number): ReadonlyArray<Entry> {
    const start = first - 1 - this.origin
    const end = start + count
    const runs: (Entry | undefined)[][] = []
    for (let slot = start; slot < end; slot = ((slot >> chunkBits) + 1) << chunkBits) {
      const from = slot & (chunkLength - 1)
      runs.push(this.chunks[slot >> chunkBits]!.entries.slice(from, from + end - slot))
    }
    return (runs.length === 1 ? runs[0] : runs[0]!.concat(...runs.slice(1))) as ReadonlyArray<Entry>
  }

  bytesFrom(index: LogIndex): number {
    return index > this.lastIndex ? 0 : this.bytesInAll - this.bytesUpTo(before(index))
  }

  firstIndexOf(t: Term): LogIndex {
    let low: number = this.base.index + 1
    let high: number = this.lastIndex + 1
    while (low < high) {
      const middle = Math.floor((low + high) / 2)
      if (this.at(logIndex(middle))!.term >= t) high = middle
      else low = middle + 1
    }
    return logIndex(low)
  }

  append(entries: ReadonlyArray<Entry>): Log {
    if (entries.length === 0) return this
    const length = this.lastIndex - this.origin
    const chunks = this.ownSpine(length)
    let bytes = this.bytesInAll
    let configurations = this.configurations
    let slot = length
    for (const entry of entries) {
      let chunk = chunks[slot >> chunkBits]
      if (chunk === undefined) chunks.push((chunk = { entries: [], bytesBefore: bytes }))
      chunk.entries[slot & (chunkLength - 1)] = entry
      bytes += entry.size
      slot++
      if (entry.kind === 'configuration') {
        configurations = { index: logIndex(this.origin + slot), configuration: configurationIn(entry), former: configurations }
      }
    }
    return new ChunkedLog(this.base, chunks, this.origin, logIndex(this.origin + slot), this.bytesBefore, bytes, entries, configurations)
  }

  /** `chunks` if this log ends where they end: then it alone may extend them. Otherwise a copy that ends here. */
  private ownSpine(length: number): Chunk[] {
    const last = this.chunks.at(-1)
    const end = last === undefined ? 0 : (this.chunks.length - 1) * chunkLength + last.entries.length
    if (end === length) return this.chunks
    const full = length >> chunkBits
    const rest = length & (chunkLength - 1)
    const copy = this.chunks.slice(0, full)
    const tail = this.chunks[full]
    if (rest > 0 && tail !== undefined) copy.push({ entries: tail.entries.slice(0, rest), bytesBefore: tail.bytesBefore })
    return copy
  }

  truncateFrom(index: LogIndex): Log {
    if (index > this.lastIndex) return this
    let configurations = this.configurations
    while (configurations.index >= index && configurations.former !== null) configurations = configurations.former
    const last = maxIndex(before(index), this.base.index)
    return new ChunkedLog(this.base, this.chunks, this.origin, last, this.bytesBefore, this.bytesUpTo(last), none, configurations)
  }

  compactTo(index: LogIndex): Log {
    const t = this.termAt(index)
    if (index <= this.base.index || t === null) return this
    const configuration = this.configurationAt(index)
    // An older release would refuse a snapshot with `starts`, and servers without incarnations expect no copies.
    const keepsStarts = knowsHistories(versionOf(configuration)) && !isAnonymous(configuration)
    const base: LogBase = { index, term: t, configuration, ...(keepsStarts && { starts: startsUpTo(this, index) }) }
    const dropped = (index - this.origin) >> chunkBits
    const origin = this.origin + dropped * chunkLength
    const chunks = this.chunks.slice(dropped)
    // The first chunk that stays may begin with entries that were dropped: it must not hold them.
    const rest = index - origin
    const first = chunks[0]
    if (rest > 0 && first !== undefined)
      chunks[0] = { entries: first.entries.slice().fill(undefined, 0, rest), bytesBefore: first.bytesBefore }
    const appended = this.lastIndex - index < this.appended.length ? none : this.appended
    const configurations = configurationsFrom(this.configurations, base)
    return new ChunkedLog(base, chunks, origin, this.lastIndex, this.bytesUpTo(index), this.bytesInAll, appended, configurations)
  }

  *[Symbol.iterator](): Iterator<Entry> {
    for (let i = after(this.base.index); i <= this.lastIndex; i = after(i)) yield this.at(i)!
  }

  /**
   * The bytes of all commands up to `index`: the bytes up to the end of its chunk, or of the log, less the entries
   * between.
   */
  private bytesUpTo(index: LogIndex): number {
    if (index <= this.base.index) return this.bytesBefore
    const start = index - this.origin
    const nextChunk = (start >> chunkBits) + 1
    const end = Math.min(nextChunk << chunkBits, this.lastIndex - this.origin)
    let bytes = end < nextChunk << chunkBits ? this.bytesInAll : (this.chunks[nextChunk]?.bytesBefore ?? this.bytesInAll)
    for (let slot = start; slot < end; slot++) bytes -= this.chunks[nextChunk - 1]!.entries[slot & (chunkLength - 1)]!.size
    return bytes
  }
}

/** As many of `entries` as `maxBytes` allows, and always the first. */
const within = (entries: ReadonlyArray<Entry>, maxBytes: number): ReadonlyArray<Entry> => {
  let bytes = 0
  for (let i = 0; i < entries.length; i++) if ((bytes += entries[i]!.size) > maxBytes && i > 0) return entries.slice(0, i)
  return entries
}

/** The configurations that stand after `base`, on top of the base's own. */
const configurationsFrom = (at: ConfigurationAt, base: LogBase): ConfigurationAt =>
  at.index > base.index && at.former !== null
    ? { ...at, former: configurationsFrom(at.former, base) }
    : { index: base.index, configuration: base.configuration, former: null }
