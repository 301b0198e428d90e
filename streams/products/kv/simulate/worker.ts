import { catchError, defer, EMPTY, exhaustMap, interval, merge, NEVER, type Observable, switchMap, take, takeUntil, tap, timer } from 'rxjs'
import { filter, finalize } from 'rxjs'
import { decodeUtf8, encodeUtf8 } from '../../../../src/platform.js'
import { key, single } from '../../../../src/products/service/key.js'
import { repeatAfter } from '../../../base/rx/repeating.js'
import type { Client } from '../client/client.js'
import { createClient } from '../client/createClient.js'
import type { Held } from '../client/waitQueue.js'
import { ClientError } from '../client/outcome.js'
import { seeded } from '../../../testing/random.js'
import type { SimulationContext } from '../../../testing/simulate/context.js'
import { oneOf, type NumberRange, whole } from '../../../testing/simulate/random.js'
import type { LeaseJudge } from './leaseJudge.js'
import type { ServiceGroup } from './serviceClient.js'
import { transportOver } from './transport.js'
import type { Truth } from './truth.js'

/** What all workers want. */
const lock = 'lock'
/** What the lock protects. */
const guarded = key('guarded')

const ttlsMs = [1_000, 3_000] as const
/** How long a program waits and works, before it gives the lock up or dies. */
const lifetimeMs: NumberRange = { min: 200, max: 8_000 }
const pauseMs: NumberRange = { min: 50, max: 2_000 }
const writeEveryMs = 400
const lookEveryMs = 100
/** The part of the programs that write. The others only hold the lock, so they stay longer with a former leader. */
const writing = 0.5
/** The share of the programs that crash. Their leases must end by themselves. */
const dying = 0.5

export interface WorkerOptions {
  readonly name: string
  readonly seed: number
  readonly context: SimulationContext
  readonly group: Pick<ServiceGroup, 'network' | 'servers' | 'areCalling'>
  readonly truth: Truth
  readonly leases: LeaseJudge
}

/**
 * I21: a program that works under a lock. When it gets the lock, all that came before it have lost their keys. So a
 * former holder that does not know it yet cannot write any more: it names its key, or its token is too low.
 */
export class Worker {
  static readonly violated = 'a lock has one holder, and the token of each is higher than all before it'
  private readonly random: () => number
  private client: Client | null = null
  private serial = 0

  constructor(private readonly options: WorkerOptions) {
    this.random = seeded(options.seed)
    const { scheduler, observer } = options.context
    defer(() => this.live())
      .pipe(repeatAfter(() => whole(this.random, pauseMs), scheduler))
      .subscribe({ error: (error: unknown) => observer.attempt(() => this.fail(`it throws ${String(error)}`)) })
  }

  /** One run of the program. It ends early if no client may call. */
  private live(): Observable<unknown> {
    const { random } = this
    const { group, context } = this.options
    const { scheduler } = context
    if (!group.areCalling) return EMPTY
    this.client ??= this.newClient()
    const { client } = this
    const stopped$ = interval(lookEveryMs, scheduler).pipe(filter(() => !group.areCalling))
    const dies = random() < dying
    const end$ = merge(timer(whole(random, lifetimeMs), scheduler), stopped$).pipe(
      take(1),
      tap(() => {
        if (dies) client.close()
      }),
    )
    return client.campaign(lock, this.token(), { ttlMs: oneOf(random, ttlsMs) }).pipe(
      switchMap((held) => this.work(client, held)),
      catchError((error: unknown) => {
        if (!(error instanceof ClientError)) this.fail(`it is lost with ${String(error)}`)
        return EMPTY
      }),
      finalize(() => {
        if (dies) this.client = null
      }),
      takeUntil(end$),
    )
  }

  private newClient(): Client {
    const { group, context, leases } = this.options
    const transport = leases.hears(transportOver(group.network))
    const random = seeded(Math.floor(this.random() * 2 ** 32))
    const { scheduler } = context
    return createClient({ transport, endpoints: group.servers, scheduler, random, attemptTimeoutMs: 1_000, watchIdleMs: 2_000 })
  }

  private token(): string {
    return `${this.options.name}.${++this.serial};`
  }

  /** Writes again and again, as long as its key is there. */
  private work(client: Client, { key: lockKey, token }: Held): Observable<unknown> {
    const { context, truth } = this.options
    context.observer.catchUp()
    const before = truth.present(`${lock}/`).find(({ createRevision }) => createRevision < token)
    if (before !== undefined) this.fail(`${lockKey} holds it with token ${token}, and ${before.key} came before and is still there`)
    if (this.random() >= writing) return NEVER
    return interval(writeEveryMs, context.scheduler).pipe(
      exhaustMap(() =>
        client.execute({
          _tag: 'Txn',
          compares: [{ _tag: 'CreateRevision', range: single(key(lockKey)), relation: '=', operand: token }],
          success: [{ _tag: 'Put', key: guarded, value: encodeUtf8(`${token}/${this.token()}`), prevKv: false }],
          failure: [],
        }),
      ),
    )
  }

  private fail(what: string): void {
    this.options.context.observer.fail(Worker.violated, what)
  }
}

/** A write with a token below that of the write before it, in words; null: there is none. */
export const writtenByFormerHolder = (truth: Truth): string | null => {
  let highest = 0
  for (const { value, modRevision } of truth.versionsOf(guarded)) {
    const token = Number.parseInt(decodeUtf8(value), 10)
    if (token < highest) return `revision ${modRevision} was written with token ${token}, after one with token ${highest}`
    highest = token
  }
  return null
}
