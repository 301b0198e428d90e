import { defer, map, Observable } from 'rxjs'
import { WebSocket } from 'ws'
import { nodeId, type NodeId } from '../../../src/raft/ids.js'
import { Backoff } from '../tcp/backoff.js'
import { refusalBy } from '../tcp/refusal.js'
import { lookup } from '../../base/net/lookups.js'
import { eachEntry } from '../../base/rx/eachEntry.js'
import { repeatAfter } from '../../base/rx/repeating.js'
import type { Connections } from './connections.js'
import { greetingHeaders, refusalIn } from './headers.js'
import { checkUrls, type WebSocketUrls } from './options.js'
import { maxHeadBytes } from './socketPort.js'

/** Keeps a connection to each server of the list whose name comes after ours. The others call us. */
export const callingAll = (urls$: Observable<WebSocketUrls>, connections: Connections): Observable<never> =>
  urls$.pipe(
    map((urls) => {
      checkUrls(urls)
      const called = Object.entries(urls).filter(([peer]) => peer > connections.settings.id)
      return new Map(called.map(([peer, url]) => [nodeId(peer), url]))
    }),
    eachEntry<NodeId, string, never>(
      (a, b) => a === b,
      (peer, url) => calling(peer, url, connections),
    ),
  )

const calling = (peer: NodeId, url: string, connections: Connections): Observable<never> => {
  const { backoffMs, random, scheduler } = connections.settings
  const backoff = new Backoff({ ...backoffMs, random })
  return defer(() => call(peer, url, connections, backoff)).pipe(repeatAfter(() => backoff.nextMs(), scheduler))
}

/** One attempt to connect, and the connection that it makes. Completes when that is lost. */
const call = (peer: NodeId, url: string, connections: Connections, backoff: Backoff): Observable<never> =>
  new Observable((subscriber) => {
    const { settings } = connections
    const { id, ca, maxFrameBytes, connectTimeoutMs, backoffMs, scheduler } = settings
    const socket = new WebSocket(url, {
      headers: greetingHeaders(peer, settings),
      maxPayload: maxHeadBytes + maxFrameBytes,
      perMessageDeflate: false,
      lookup,
      ...(ca === null ? {} : { ca }),
    })
    let openedAt: number | null = null
    const deadline = scheduler.schedule(() => socket.terminate(), connectTimeoutMs)
    socket.on('upgrade', ({ socket: wire }) => {
      socket.on('open', () => {
        deadline.unsubscribe()
        openedAt = scheduler.now()
        connections.take(peer, socket, wire)
      })
    })
    socket.on('unexpected-response', (_request, response) => {
      backoff.exhaust()
      connections.rejected$.next(refusalBy(peer, refusalIn(response), id))
      socket.terminate()
    })
    socket.on('error', (error) => connections.reportMistake(peer, openedAt === null ? 'handshake' : 'frame', error))
    socket.on('close', () => {
      if (openedAt !== null && scheduler.now() - openedAt >= backoffMs.max) backoff.reset()
      subscriber.complete()
    })
    return () => {
      deadline.unsubscribe()
      socket.terminate()
    }
  })
