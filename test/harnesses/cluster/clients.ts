import { setTimeout as pause } from 'node:timers/promises'
import { checkLinearizability, type KeyValueInput, keyValueModel, type KeyValueOutput, type Operation } from '../../../streams/testing.js'
import { overHttp, type Protocol } from './http.js'

export type KvOperation = Operation<KeyValueInput, KeyValueOutput>

/** The URLs of all servers, and of the leader if it is known. */
export interface Places {
  readonly all: ReadonlyArray<string>
  readonly leader: string | null
}

export interface ClientsOptions {
  readonly clients: number
  readonly random: () => number
  readonly places: () => Places
  /** Default: HTTP. */
  readonly protocol?: Protocol
  /** The beginnings of the keys, in turns. Default: none. */
  readonly prefixes?: ReadonlyArray<string>
  /** The most operations a second, of all clients together. Default: as many as the servers answer. */
  readonly rate?: number | undefined
}

/** The mean number of clients that use a key at the same time. More would make the check slow. */
const clientsPerKey = 4
/** After so many operations for each key, the clients go on to other keys. So the check of a key stays fast. */
const operationsPerKey = 250
/** After so many writes with an unknown outcome, the clients leave a key. Each one can double the work of the check. */
const maxUnknown = 6
/** The time limit for the repetitions of a write. */
const repeatMs = 30_000

/**
 * Clients, each with one request at a time. Half of all operations are reads through followers. The history has
 * each answer with its times.
 */
export class Clients {
  readonly history: KvOperation[] = []
  readonly counts = { throughFollowers: 0, unknown: 0, repeated: 0 }
  private begun = 0
  private isOver = false
  private readonly protocol: Protocol
  /** The last value that was read of each key. */
  private readonly seen = new Map<string, string | null>()
  /** How many writes of a key may be done or not. */
  private readonly unknown = new Map<string, number>()
  private readonly running: Promise<unknown>

  constructor(private readonly options: ClientsOptions) {
    this.protocol = options.protocol ?? overHttp
    this.running = Promise.all(Array.from({ length: options.clients }, (_, client) => this.run(client)))
  }

  /** No client begins another operation. */
  stop(): void {
    this.isOver = true
  }

  /** Waits until each client has ended its operation. Then reads every key once more, so that a lost write shows. */
  async end(): Promise<void> {
    this.stop()
    await this.running
    const keys = [...new Set(this.history.map(({ key }) => key!))]
    const { clients } = this.options
    const readAll = async (client: number): Promise<void> => {
      for (let i = client; i < keys.length; i += clients) while (!(await this.read(client, keys[i]!))) await pause(20)
    }
    await Promise.all(Array.from({ length: clients }, (_, client) => readAll(client)))
  }

  /** A sentence if the history is not linearizable, or if the checker gives up. */
  violations(): ReadonlyArray<string> {
    const verdict = checkLinearizability(this.history, keyValueModel)
    if (verdict._tag === 'Unknown') return [`${verdict.partition} could not be checked within ${verdict.limit}`]
    return verdict._tag === 'Illegal' ? [verdict.text] : []
  }

  private async run(client: number): Promise<void> {
    const { random, clients, rate } = this.options
    while (!this.isOver) {
      // The turns differ in length, so that the clients do not ask in step.
      const turn = rate === undefined ? null : pause(((0.5 + random()) * 1_000 * clients) / rate)
      const isDone = await (random() < 0.55 ? this.read(client, this.key()) : this.write(client, this.key()))
      if (!isDone) await pause(20)
      await turn
    }
  }

  /** One in twenty is an earlier key. */
  private key(): string {
    const { random, clients, prefixes = [''] } = this.options
    const keys = Math.ceil(clients / clientsPerKey)
    const now = Math.floor(this.begun++ / (keys * operationsPerKey))
    const round = random() < 0.05 ? Math.floor(random() * (now + 1)) : now
    const number = Math.floor(random() * keys)
    let key = `${prefixes[number % prefixes.length]}${round}-${number}`
    while ((this.unknown.get(key) ?? 0) >= maxUnknown) key += '+'
    return key
  }

  /** Ten reads in eleven ask a follower. A read without an answer says nothing. */
  private async read(client: number, key: string): Promise<boolean> {
    const { random, places } = this.options
    const { all, leader } = places()
    const followers = all.filter((url) => url !== leader)
    const isFollower = leader !== null && followers.length > 0 && random() < 10 / 11
    const call = performance.now()
    const reply = await this.protocol.read(isFollower ? one(followers, random) : (leader ?? one(all, random)), key)
    if (reply._tag !== 'Done') return false
    if (isFollower) this.counts.throughFollowers++
    this.seen.set(key, reply.value as string | null)
    this.history.push({ client, key, call, return: performance.now(), input: { _tag: 'Get' }, output: reply.value })
    return true
  }

  /**
   * Half of the writes have an idempotency key. Their client repeats them at any server until it knows that they are
   * done. They must be done once. The outcome of the other writes may stay unknown.
   */
  private async write(client: number, key: string): Promise<boolean> {
    const { random, places } = this.options
    const input = this.input(client, key)
    const idempotencyKey = this.protocol.hasAppends && random() < 0.5 ? `${client}-${this.begun}` : undefined
    const call = performance.now()
    let isUnknown = false
    for (;;) {
      const reply = await this.protocol.write(one(places().all, random), key, input, idempotencyKey)
      if (reply._tag === 'Done') {
        this.history.push({ client, key, call, return: performance.now(), input, output: reply.value })
        return true
      }
      isUnknown ||= reply._tag === 'Unknown'
      if (!isUnknown) return false
      if (idempotencyKey === undefined || performance.now() - call > repeatMs) break
      this.counts.repeated++
      await pause(20)
    }
    this.counts.unknown++
    this.unknown.set(key, (this.unknown.get(key) ?? 0) + 1)
    this.history.push({ client, key, call, return: null, input })
    return true
  }

  /** Each value is written once, so each read tells which writes it saw. */
  private input(client: number, key: string): KeyValueInput {
    const kind = this.options.random()
    const value = `${client}.${this.begun} `
    if (kind < 0.1) return { _tag: 'Delete' }
    if (kind >= 0.5) return { _tag: 'Put', value }
    return this.protocol.hasAppends ? { _tag: 'Append', value } : { _tag: 'CompareAndSet', expected: this.seen.get(key) ?? null, value }
  }
}

const one = <A>(list: ReadonlyArray<A>, random: () => number): A => list[Math.floor(random() * list.length)]!
