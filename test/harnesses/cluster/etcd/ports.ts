import { lastValueFrom, of, timeout } from 'rxjs'
import type { Message } from '../../../../streams/products/kv/etcd/protobuf.js'
import { failure, Status } from '../../../../streams/products/kv/etcd/status.js'
import { GrpcClient } from '../../etcdCompare/client.js'

/** What a client of etcd knows after a call. */
export type Told<Response> =
  | { readonly _tag: 'Done'; readonly response: Response }
  | { readonly _tag: 'NotDone'; readonly why: string }
  /** It may have been done, or may yet be. */
  | { readonly _tag: 'Unknown' }

/** A server that is stopped or cut off sends nothing. */
const timeoutMs = 15_000

/** On each server, the port for clients of etcd is this far from that for HTTP. */
export const etcdDistance = 200

/** The codes of Node for a call that was never sent. */
const neverSent: ReadonlySet<string | undefined> = new Set([
  'ERR_HTTP2_STREAM_CANCEL',
  'ERR_HTTP2_INVALID_SESSION',
  'ERR_HTTP2_GOAWAY_SESSION',
])

/** Connections to the ports for clients of etcd. The servers are named by their URLs for HTTP. */
export class EtcdPorts {
  private readonly clients = new Map<string, GrpcClient>()

  at(url: string): GrpcClient {
    const known = this.clients.get(url)
    if (known?.isOpen === true) return known
    const client = new GrpcClient(Number(new URL(url).port) + etcdDistance)
    this.clients.set(url, client)
    return client
  }

  /** Calls a method with one request and one response, once. */
  async ask<Request, Response>(
    url: string,
    path: string,
    [request, response]: readonly [Message<Request>, Message<Response>],
    value: Request,
  ): Promise<Told<Response>> {
    try {
      const answer = await lastValueFrom(
        this.at(url)
          .call(path, of(request.encode(value)))
          .pipe(timeout(timeoutMs)),
      )
      return { _tag: 'Done', response: response.decode(answer) }
    } catch (error) {
      if (error instanceof Status)
        return error.code < 0 || error.message === failure('Timeout').message
          ? { _tag: 'Unknown' }
          : { _tag: 'NotDone', why: error.message }
      const { code } = error as NodeJS.ErrnoException
      return neverSent.has(code) ? { _tag: 'NotDone', why: String(code) } : { _tag: 'Unknown' }
    }
  }

  close(): void {
    for (const client of this.clients.values()) client.close()
  }
}
