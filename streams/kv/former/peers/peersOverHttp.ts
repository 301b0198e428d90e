import type { IncomingMessage } from 'node:http'
import { createInterface } from 'node:readline'
import { either } from 'fp-ts'
import { defaultIfEmpty, finalize, from, map, mergeMap, type MonoTypeOperatorFunction, type Observable, of, tap } from 'rxjs'
import { encodeRequest } from '../../../../src/kv/requestCodec.js'
import type { ClientAddresses } from '../../../base/http/clientAddresses.js'
import { type Connector, originOf } from '../../../base/http/connector.js'
import { type Begun, begin, exchange } from '../../../base/http/exchange.js'
import { sender } from '../../client/http/httpTransport.js'
import { StatusMetrics } from '../../dashboard/state.js'
import { indeterminate } from '../../gateway/outcome.js'
import type { FormerPeers, Refused, TransferEnd } from '../../gateway/peers.js'
import { decodeJson } from '../../question.js'
import type { KvReply } from '../../reply.js'
import type { KvServer } from '../../server/kvServer.js'
import type { ReportedStage } from '../../reportedStage.js'
import type { Delivery } from '../../transport.js'
import { present } from '../../../base/rx/present.js'

const maxAnswerBytes = 64 << 20

export interface PeersOverHttpOptions {
  readonly server: Pick<KvServer, 'id' | 'carriesAsk'> & { readonly raft: Pick<KvServer['raft'], 'state$' | 'readIndex'> }
  readonly connector: Connector
  /** Where the other servers answer HTTP. */
  readonly addresses: Pick<ClientAddresses, 'urlOf'>
}

/**
 * Reaches servers over HTTP, with the token of the client: those of former releases, which do not know `raft.ask`, and
 * those behind a network that may not carry it. README.md says when this folder can be deleted.
 */
export const peersOverHttp = ({ server: { id, raft, carriesAsk = true }, connector, addresses }: PeersOverHttpOptions): FormerPeers => {
  const send = sender(connector, maxAnswerBytes)
  /** A leader whose network answered when its HTTP did not. For the rest of its term it is asked over that network. */
  let withoutHttp: { readonly id: string; readonly term: number | undefined } | null = null
  const termNow = (): number | undefined => present(raft.state$)?.currentTerm
  const onNeverSent = (leader: string): void => {
    const term = termNow()
    if (!carriesAsk) raft.readIndex().subscribe(({ _tag }) => _tag === 'Read' && (withoutHttp = { id: leader, term }))
  }
  /** Null for any other server: it can be asked as soon as its run is known here. */
  const urlOf = (to: string): string | null => {
    const isFormer = present(raft.state$)?.lastRuns.some((last) => last.id === to && last.run.answers !== true) === true
    const mayLoseAsk = !carriesAsk && !(withoutHttp?.id === to && withoutHttp.term === termNow())
    return to !== id && (isFormer || mayLoseAsk) ? addresses.urlOf(to) : null
  }
  const noting = <T extends { readonly _tag: string }>(leader: string): MonoTypeOperatorFunction<T> =>
    tap(({ _tag }) => _tag === 'NeverSent' && onNeverSent(leader))
  /** They do not pass on a request that has this header. Otherwise two servers could send it to and fro. */
  const headersOf = (token: string | null) => ({
    'rxraft-forwarded': id,
    'content-type': 'application/json',
    ...(token !== null && { authorization: `Bearer ${token}` }),
  })
  const post = (to: string, path: string, token: string | null, body = ''): Observable<Begun> | null => {
    const url = urlOf(to)
    return url === null
      ? null
      : begin(connector, originOf(url), { method: 'POST', path, headers: headersOf(token), body: Buffer.from(body) }).pipe(noting(to))
  }
  return {
    isWayTo: (to) => urlOf(to) !== null,
    execute: (leader, { user: _, ...request }, token) => {
      const url = urlOf(leader)
      return url === null
        ? null
        : from(send(url, [encodeRequest(request)], { token })).pipe(
            noting(leader),
            map((delivery) => replyIn(delivery, token)),
          )
    },
    changeMembers: (leader, change, { token }) =>
      post(leader, '/v1/members', token, JSON.stringify(change))?.pipe(
        mergeMap((begun) => {
          const refusal = refusalIn(begun)
          if (refusal !== null) return of<ReportedStage | Refused>(refusal._tag === 'Indeterminate' ? { ...refusal, index: null } : refusal)
          return linesOf(begun).pipe(map(({ stage, error, ...details }) => ({ ...details, _tag: stage ?? error?.tag }) as ReportedStage))
        }),
      ) ?? null,
    transfer: (leader, to, { token }) =>
      post(leader, `/v1/transfer${to === null ? '' : `?to=${to}`}`, token)?.pipe(
        mergeMap((begun) => {
          const refusal = refusalIn(begun)
          if (refusal !== null) return of<TransferEnd | Refused>(refusal)
          return linesOf(begun).pipe(map(({ error, ...details }) => ({ ...details, _tag: error?.tag ?? 'Transferred' }) as TransferEnd))
        }),
        defaultIfEmpty(indeterminate),
      ) ?? null,
    metrics: (server, token) => {
      const url = urlOf(server)
      if (url === null) return null
      const asked = { method: 'GET', path: '/v1/status', headers: headersOf(token), body: new Uint8Array(0) }
      return exchange(connector, originOf(url), asked, maxAnswerBytes).pipe(
        map((answer) => StatusMetrics.decode(answer._tag === 'Responded' ? decodeJson(answer.body) : null)),
        mergeMap((metrics) => (either.isRight(metrics) ? [metrics.right] : [])),
      )
    },
  }
}

const notLeader = { _tag: 'NotLeader', leader: null } as const

const replyIn = (delivery: Delivery, token: string | null): KvReply => {
  switch (delivery._tag) {
    case 'Answered':
      return delivery.replies[0] ?? indeterminate
    case 'Lost':
      return indeterminate
    case 'Denied':
      return refusedTo(token)
    default:
      return notLeader
  }
}

const refusedTo = (token: string | null): Refused => ({ _tag: 'AuthRefused', reason: token === null ? 'UserEmpty' : 'PermissionDenied' })

/** Why nothing was done, or why that is not known; null if there is an answer to read. */
const refusalIn = (begun: Begun): typeof notLeader | typeof indeterminate | Refused | null => {
  if (begun._tag !== 'Begun') return begun._tag === 'NeverSent' ? notLeader : indeterminate
  const { status, body } = begun
  if (![401, 403, 421, 504].includes(status)) return null
  body.resume()
  if (status === 504) return indeterminate
  return status === 421 ? notLeader : refusedTo(status === 401 ? null : '')
}

interface JsonLine {
  readonly stage?: string
  readonly error?: { readonly tag: string }
}

/** The lines of JSON in an answer. Empty ones are keep-alives. The leader goes on, also if the connection ends. */
const linesOf = (begun: Begun): Observable<JsonLine> => {
  const { body } = begun as { readonly body: IncomingMessage }
  return from(createInterface({ input: body })).pipe(
    mergeMap((line) => {
      const read = decodeJson(Buffer.from(line))
      return typeof read === 'object' && read !== null ? [read as JsonLine] : []
    }),
    finalize(() => body.destroy()),
  )
}
