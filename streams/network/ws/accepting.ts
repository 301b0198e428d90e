import { either } from 'fp-ts'
import type { IncomingMessage } from 'node:http'
import { catchError, defer, finalize, from, map, Observable, of, Subscription, timeout } from 'rxjs'
import type { NodeId } from '../../../src/raft/ids.js'
import { unusable } from '../tcp/listener.js'
import { type HandshakeRejection, kindOf } from '../tcp/refusal.js'
import { SocketServer } from './socketServer.js'
import type { Connections } from './connections.js'
import { greetingIn, refusalHeaders, tokenIn } from './headers.js'
import { maxHeadBytes } from './socketPort.js'

type Decide = (isAllowed: boolean, code?: number, message?: string, headers?: Record<string, string>) => void

/** Lets servers of the cluster connect. Errors with a `NetworkError` if the server cannot listen. */
export const accepting = (connections: Connections): Observable<never> =>
  new Observable((subscriber) => {
    const { settings } = connections
    const { id, server, path, maxFrameBytes, maxConnections } = settings
    const judging = new Subscription()
    const callers = new WeakMap<IncomingMessage, NodeId>()
    let judged = 0

    const judge = ({ req }: { readonly req: IncomingMessage }, decide: Decide): void => {
      const refuse = ({ code, reason }: HandshakeRejection, caller: string | null = req.socket.remoteAddress ?? null): void => {
        connections.rejected$.next({ _tag: 'Rejected', from: caller, kind: kindOf(code), reason })
        decide(false, 403, 'This server takes only servers of its cluster.', refusalHeaders(code))
      }
      if (sockets.clients.size + judged >= maxConnections) return refuse(tooMany(id))
      const greeting = greetingIn(req, settings)
      if (either.isLeft(greeting)) return refuse(greeting.left)
      const { from: caller } = greeting.right
      judged++
      let isOver = false
      const end = (): void => {
        judged--
        if (!isOver) req.socket.destroy()
      }
      const verdict$ = isAuthentic(tokenIn(req), caller, connections).pipe(finalize(end))
      judging.add(
        verdict$.subscribe((isAllowed) => {
          isOver = true
          if (!isAllowed) return refuse(badToken(caller), caller)
          callers.set(req, caller)
          decide(true)
        }),
      )
    }

    const sockets = new SocketServer({
      server,
      ...(path === null ? {} : { path }),
      maxPayload: maxHeadBytes + maxFrameBytes,
      verifyClient: judge,
    })
    sockets.on('connection', (socket, req) => {
      const caller = callers.get(req)!
      socket.on('error', (error) => connections.reportMistake(caller, 'frame', error))
      connections.take(caller, socket, req.socket)
    })
    sockets.on('error', (error: NodeJS.ErrnoException & { readonly address?: string; readonly port?: number }) => {
      const { address: host = '', port = 0, message } = error
      if (!server.listening) return subscriber.error(unusable(error, { id, listen: { host, port } }))
      connections.rejected$.next({ _tag: 'Rejected', from: null, kind: 'limit', reason: `a connection could not be accepted (${message})` })
    })
    return () => {
      judging.unsubscribe()
      for (const socket of sockets.clients) socket.terminate()
      sockets.close()
    }
  })

const isAuthentic = (token: string | null, caller: NodeId, { settings }: Connections): Observable<boolean> => {
  const { authenticate, connectTimeoutMs, scheduler } = settings
  return defer(() => from(Promise.resolve(authenticate(token, caller)))).pipe(
    timeout({ first: connectTimeoutMs, scheduler }),
    map((isAllowed: unknown) => isAllowed === true),
    catchError(() => of(false)),
  )
}

const tooMany = (id: NodeId): HandshakeRejection => ({
  code: 'limit',
  reason: `${id} has maxConnections connections: see who calls it, or raise that.`,
})

const badToken = (caller: NodeId): HandshakeRejection => ({
  code: 'token',
  reason: `the token of ${caller} is refused: give ${caller} the token of this server, or one that its authenticate accepts.`,
})
