import * as t from 'io-ts'
import { defer, filter, finalize, first, from, map, type Observable, of, race, repeat, switchMap, tap } from 'rxjs'
import { isSameAddress } from '../../src/raft/state/address.js'
import { decoded } from '../client/memberLines.js'
import { done, type Outcome } from '../outcome.js'
import { askOne, notUnderstood } from '../replicas/ask.js'
import type { Cluster } from '../replicas/cluster.js'
import { Line } from '../replicas/follow.js'
import type { Asked } from '../replicas/status.js'
import type { Feed } from './feed.js'
import { readersOf, type Survey } from './survey.js'

const againMs = 500
const maxPatchBytes = 256_000

/** Fills the feed from one replica at a time, and empties it at the end. `survey$` replays its last survey. */
export const following = (feed: Feed, survey$: Observable<Survey>): Observable<unknown> =>
  survey$.pipe(
    first(),
    switchMap((survey) => {
      const replica = readersOf(survey).find(({ status }) => status?.store !== null || status.isScan)
      return replica === undefined
        ? of('No ready replica shows its commands. That needs a store, or a scan.')
        : race(followOne(feed, survey.cluster, replica), silenceOf(replica, survey$))
    }),
    tap((problem) => (feed.problem = problem)),
    repeat({ delay: againMs }),
    finalize(() => feed.shrink(0)),
  )

/** The poll notices a frozen replica much earlier than the connection does. */
const silenceOf = (replica: Asked, survey$: Observable<Survey>): Observable<string> =>
  survey$.pipe(
    filter(({ members }) => !members.some(({ address, status }) => status !== null && isSameAddress(address, replica.address))),
    first(),
    map(() => 'The followed replica does not answer.'),
  )

/** Emits the reason when the replica's commands end. */
const followOne = (feed: Feed, cluster: Cluster, replica: Asked): Observable<string> =>
  defer(() => {
    const leaving = new AbortController()
    const onOutput = (piece: Buffer): Promise<Outcome | null> => {
      for (const text of piece.toString().slice(0, -1).split('\n')) {
        const line = decoded(Line, text)
        if (line === null) return Promise.resolve(notUnderstood)
        feed.take(line, Date.now())
      }
      return Promise.resolve(null)
    }
    const request = { _tag: 'Follow', prefix: '', withPatches: true, maxPatchBytes, withLastErrors: true } as const
    const question = { request, timeoutMs: null, onOutput, result: t.unknown, onResult: () => done(), signal: leaving.signal }
    return from(askOne(cluster, replica, question)).pipe(
      map((ending) => (ending._tag === 'Done' ? 'The replica has stopped.' : ending.message)),
      finalize(() => leaving.abort()),
    )
  })
