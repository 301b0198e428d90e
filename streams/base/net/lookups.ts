import dns, { type LookupAddress, type LookupOptions } from 'node:dns'
import type { LookupFunction } from 'node:net'
import { realClock } from '../time/clock.js'

type Outcome =
  | { readonly _tag: 'Found'; readonly addresses: ReadonlyArray<LookupAddress> }
  | { readonly _tag: 'Failed'; readonly error: NodeJS.ErrnoException }

interface Name {
  readonly host: string
  readonly options: LookupOptions
  /** That of the last lookup; null before the first has ended. */
  outcome: Outcome | null
  wasSlow: boolean
  /** When the lookup was asked for that is in flight or in the queue; null if there is none. */
  askedAt: number | null
  waiting: ReadonlyArray<(outcome: Outcome) => void>
}

/** Callers do not wait for a name that takes longer, if it has had an outcome. */
const slowMs = 250

/** Beyond these limits, the oldest name is forgotten, and the oldest caller fails. */
const [maxNames, maxWaiting] = [1_024, 1_024]

/**
 * The lookups of host names. Node runs two at a time for the whole process, and cannot cancel one. Guarantees:
 *
 *  1. a name has one lookup in flight, and all names that were slow have one together. The other is the application's;
 *  2. a slow name has its last outcome at once, while it is looked up again. So an answer counts although the attempt
 *     to connect that asked for it has ended;
 *  3. a name keeps its addresses while the name server fails.
 */
export class Lookups {
  private readonly names = new Map<string, Name>()
  /** The names that were slow and are asked for. The first one is in flight. */
  private readonly queue: Name[] = []

  constructor(private readonly now: () => number) {}

  /** For the option `lookup` of a socket. */
  readonly lookup: LookupFunction = (host, { all, ...options }, done) =>
    this.ask(this.nameOf(host, options), (outcome) => {
      if (outcome._tag === 'Failed') done(outcome.error, [])
      else if (all === true) done(null, [...outcome.addresses])
      else done(null, outcome.addresses[0]!.address, outcome.addresses[0]!.family)
    })

  private nameOf(host: string, options: LookupOptions): Name {
    const key = `${host} ${options.family ?? 0}`
    const name = this.names.get(key) ?? { host, options, outcome: null, wasSlow: false, askedAt: null, waiting: [] }
    this.names.delete(key)
    this.names.set(key, name)
    if (this.names.size > maxNames) this.names.delete(this.names.keys().next().value!)
    return name
  }

  private ask(name: Name, answer: (outcome: Outcome) => void): void {
    const { outcome, wasSlow, askedAt, waiting } = name
    const isSlow = wasSlow || (askedAt !== null && this.now() - askedAt > slowMs)
    // A socket expects the answer in a later turn.
    if (isSlow && outcome !== null) process.nextTick(answer, outcome)
    else name.waiting = [...waiting.slice(1 - maxWaiting), answer]
    if (!name.waiting.includes(waiting[0]!)) waiting[0]?.({ _tag: 'Failed', error: new Error(`The lookup of ${name.host} does not end.`) })
    if (askedAt !== null) return
    name.askedAt = this.now()
    if (wasSlow) this.queue.push(name)
    // Slow names take turns, so that they cannot occupy every thread that looks names up.
    if (!wasSlow || this.queue.length === 1) this.start(name)
  }

  private start(name: Name): void {
    const startedAt = this.now()
    dns.lookup(name.host, { ...name.options, all: true }, (error, addresses) => {
      const { waiting } = name
      const outcome = outcomeAfter(name.outcome, error, addresses)
      Object.assign(name, { outcome, wasSlow: this.now() - startedAt > slowMs, askedAt: null, waiting: [] } satisfies Partial<Name>)
      if (this.queue[0] === name) this.startNext()
      for (const answer of waiting) answer(outcome)
    })
  }

  private startNext(): void {
    this.queue.shift()
    if (this.queue[0] !== undefined) this.start(this.queue[0])
  }
}

/** Only `ENOTFOUND` says that a name is gone. */
const outcomeAfter = (last: Outcome | null, error: NodeJS.ErrnoException | null, addresses: ReadonlyArray<LookupAddress>): Outcome => {
  if (error === null) return { _tag: 'Found', addresses }
  return last?._tag === 'Found' && error.code !== 'ENOTFOUND' ? last : { _tag: 'Failed', error }
}

/** The lookups of all connections that this process makes again and again. */
export const { lookup } = new Lookups(() => realClock.now())
