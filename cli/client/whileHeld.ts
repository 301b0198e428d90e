import {
  connect,
  dematerialize,
  filter,
  from,
  ignoreElements,
  lastValueFrom,
  map,
  materialize,
  merge,
  mergeMap,
  type Observable,
  take,
  takeUntil,
} from 'rxjs'
import { type Client, ClientError, type Held } from '../../streams/kv.js'
import type { CommandCall } from '../command.js'
import { done, interrupted, type CliOutcome, refused } from '../outcome.js'
import { print } from '../print.js'
import { printable } from '../../streams/base/text/printable.js'

export interface Claim {
  readonly client: Client
  /** Its name in a sentence. */
  readonly what: 'lock' | 'election'
  readonly held$: Observable<Held>
  readonly interrupt$: Observable<unknown>
}

/** Emits an outcome when it is done. If the lock or election is lost meanwhile, `lost$` emits the outcome for that. */
export type Work = (held: Held, lost$: Observable<CliOutcome>) => Observable<CliOutcome>

/**
 * Waits for a lock or an election, and does `work` while it is held. Gives it up before it returns.
 *
 *   held$     ---h-------#     h: held; #: lost
 *   lost$        --------l
 *   work         ---o          o: its outcome; it is given up then
 */
export const whileHeld = async ({ client, what, held$, interrupt$ }: Claim, work: Work): Promise<CliOutcome> => {
  const lost = lostOf(what)
  const outcome$ = held$.pipe(
    materialize(),
    connect((shared$) => {
      const lost$ = shared$.pipe(
        filter(({ kind }) => kind === 'E'),
        map(() => lost),
      )
      const worked$ = shared$.pipe(
        take(1),
        dematerialize(),
        mergeMap((held) => work(held, lost$)),
      )
      const interrupted$ = interrupt$.pipe(
        map(() => interrupted),
        takeUntil(shared$),
      )
      return merge(worked$, interrupted$)
    }),
    take(1),
  )
  try {
    const outcome = await lastValueFrom(outcome$)
    if (outcome !== lost) await sent(client)
    return outcome
  } catch (error) {
    if (error instanceof ClientError && error.reason._tag === 'Refused' && error.reason.refusal._tag === 'LeaseNotFound') return lost
    throw error
  }
}

/** Reports that it is held, and holds it until the command is interrupted. */
export const holding =
  ({ io, json }: CommandCall): Work =>
  ({ key, token }, lost$) => {
    const line = json ? JSON.stringify({ type: 'Held', key, token }) : `${printable(key)}\ttoken ${token}`
    return merge(from(print(io.stdout, `${line}\n`)).pipe(ignoreElements()), io.interrupt$.pipe(map(() => done({ key, token }))), lost$)
  }

const lostOf = (what: Claim['what']): CliOutcome =>
  refused('Lost', `The ${what} was lost: no server renewed its lease in time, or the lease was revoked. Another process may have it now.`)

/**
 * Waits until everything that was sent before has arrived, or its time is up: a closed client sends nothing more. The
 * command changes nothing, and the store takes it after the others.
 */
const sent = (client: Client): Promise<unknown> => lastValueFrom(client.execute({ _tag: 'Txn', compares: [], success: [], failure: [] }))
