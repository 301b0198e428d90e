import { catchError, defaultIfEmpty, forkJoin, map, type Observable, of, type SchedulerLike, timeout } from 'rxjs'
import { type Configuration, isVoter, membersOf } from '../../../../src/raft/state/configuration.js'
import { originOf } from '../../../base/http/connector.js'
import { exchange } from '../../../base/http/exchange.js'
import type { Member } from '../dashboard/state.js'
import type { HttpContext } from './httpContext.js'

/** A member that does not answer within this time counts as silent. */
const answerWithinMs = 800

/** The answer, or null if it fails or does not come in time. */
export const orSilent = <A>(answer$: Observable<A>, scheduler: SchedulerLike): Observable<A | null> =>
  answer$.pipe(
    timeout({ first: answerWithinMs, scheduler, with: () => of(null) }),
    catchError(() => of(null)),
    defaultIfEmpty(null),
  )

/** The members and their metrics, by name. Emits once, within a second. Never fails. */
export const metricsOfMembers = (
  { addresses, gateway, options }: HttpContext,
  configuration: Configuration,
): Observable<ReadonlyArray<Member>> => {
  const memberAt = ({ id, votes }: Pick<Member, 'id' | 'votes'>): Observable<Member> =>
    orSilent(gateway.metrics(id) ?? of(null), options.scheduler).pipe(map((figures) => ({ id, url: addresses.urlOf(id), votes, figures })))
  return forkJoin(membersIn(configuration, options.server.id).map(memberAt)).pipe(defaultIfEmpty([]))
}

const probe = { method: 'GET', path: '/livez', headers: {}, body: new Uint8Array(0) }
const maxProbeBytes = 1 << 16

/** The addresses at which other members answer no client. Emits once, within a second. Never fails. */
export const silentUrls = ({ addresses, connector, options }: HttpContext): Observable<ReadonlyArray<string>> => {
  const others = addresses.urls().filter((url) => url !== addresses.urlOf(options.server.id))
  return forkJoin(others.map((url) => orSilent(exchange(connector, originOf(url), probe, maxProbeBytes), options.scheduler))).pipe(
    map((answers) => others.filter((_, i) => answers[i]?._tag !== 'Responded')),
    defaultIfEmpty([]),
  )
}

/** This server is in the list even before it joins and after it was removed. */
const membersIn = (configuration: Configuration, self: string): ReadonlyArray<Pick<Member, 'id' | 'votes'>> => {
  const members = membersOf(configuration).map((member) => ({ id: member.id as string, votes: isVoter(configuration, member) }))
  return members.some(({ id }) => id === self) ? members : [...members, { id: self, votes: false }]
}
