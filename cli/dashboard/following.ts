import * as t from 'io-ts'
import { defer, filter, finalize, first, forkJoin, from, map, type Observable, of, race, repeat, switchMap, tap, timeout } from 'rxjs'
import { isSameAddress } from '../../src/raft/state/address.js'
import { decoded } from '../client/memberLines.js'
import { done, type CliOutcome } from '../outcome.js'
import { askOne, notUnderstood } from '../replicas/ask.js'
import type { Cluster } from '../replicas/cluster.js'
import { Line } from '../replicas/follow.js'
import type { Asked } from '../replicas/status.js'
import type { Feed } from './feed.js'
import { readersOf, type Survey } from './survey.js'

const againMs = 500
/** The commands begin after this time, even if a replica has not sent its last errors. */
const recallMs = 1_000
const maxPatchBytes = 256_000

/** Fills the feed from one replica at a time, and empties it at the end. `survey$` replays its last survey. */
export const following = (feed: Feed, survey$: Observable<Survey>): Observable<unknown> =>
  survey$.pipe(
    first(),
    switchMap((survey) => {
      const readers = readersOf(survey).filter(hasCommands)
      const [replica] = readers
      if (replica === undefined) return of(whyNoCommands(survey))
      // A replica that has restarted from a snapshot lacks the errors before it, so all are asked.
      const recalled$ = readers.length === 1 ? of([]) : forkJoin(readers.map((one) => lastErrorsInTime(survey.cluster, one)))
      return recalled$.pipe(
        tap((lastErrors) => feed.recall(lastErrors.flat())),
        switchMap(() => race(followOne(feed, survey.cluster, replica), silenceOf(replica, survey$))),
      )
    }),
    tap((problem) => (feed.problem = problem)),
    repeat({ delay: againMs }),
    finalize(() => feed.clear()),
  )

const hasCommands = ({ status }: Asked): boolean => status !== null && (status.store !== null || status.isScan)

const whyNoCommands = ({ members }: Survey): string => {
  if (members.every(({ status }) => status === null)) return 'No replica answers.'
  if (!members.some(hasCommands)) return 'These replicas show no commands. That needs a store, or a scan.'
  return members.some(({ status }) => status?.role === 'Leader') ? 'No replica is ready.' : 'The cluster has no leader.'
}

/** The signal of a request ends it only after the replica's welcome, so the wait has a limit of its own. */
const lastErrorsInTime = (cluster: Cluster, replica: Asked): Observable<ReadonlyArray<string>> =>
  from(lastErrorsOf(cluster, replica)).pipe(timeout({ first: recallMs, with: () => of([]) }))

/** Reads only the first line of a replica's commands. A replica that does not answer has no errors. */
const lastErrorsOf = async (cluster: Cluster, replica: Asked): Promise<ReadonlyArray<string>> => {
  let lastErrors: ReadonlyArray<string> = []
  const onOutput = (piece: Buffer): Promise<CliOutcome> => {
    const line = decoded(Line, piece.toString().split('\n', 1).join())
    if (line !== null && 'after' in line) lastErrors = line.lastErrors ?? []
    return Promise.resolve(done())
  }
  const request = { _tag: 'Follow', prefix: '', withPatches: false, withLastErrors: true } as const
  const signal = AbortSignal.timeout(recallMs)
  await askOne(cluster, replica, { request, timeoutMs: null, onOutput, result: t.unknown, onResult: () => done(), signal })
  return lastErrors
}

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
    const onOutput = (piece: Buffer): Promise<CliOutcome | null> => {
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
