import { lastValueFrom, map, of, timeout } from 'rxjs'
import type { Message } from '../../../streams/products/kv/etcd/protobuf.js'
import { Status } from '../../../streams/products/kv/etcd/status.js'
import { GrpcClient } from './client.js'
import { methods, type Operation } from './operation.js'
import { Watches } from './watches.js'

const answerMs = 20_000

/** A server, and the client that executes operations there. */
export class Target {
  private readonly client: GrpcClient
  private watches: Watches | null = null

  constructor(
    readonly name: string,
    port: number,
  ) {
    this.client = new GrpcClient(port)
  }

  /** `revision`: that of the store before the operation. */
  async execute(operation: Operation, revision: number): Promise<unknown> {
    if (operation._tag === 'Call') {
      const answer = await this.call(operation.method, operation.request)
      const isDrawn = operation.method === 'LeaseGrant' && (operation.request as { readonly id: bigint }).id === 0n
      return isDrawn ? this.withoutDrawn(answer as { readonly id?: bigint }) : answer
    }
    const watches = (this.watches ??= new Watches(this.client))
    // Earlier events come first. A cancellation may drop them, and a watch that is ahead stops reports of progress.
    await watches.catchUp(revision)
    if (operation._tag === 'Watch') {
      watches.send(operation.request)
      await watches.catchUp(operation.isAhead ? null : revision)
    }
    if (operation._tag === 'EndWatches') {
      watches.end()
      this.watches = null
    }
    return watches.take()
  }

  close(): void {
    this.client.close()
  }

  /** Ends a lease whose id the server chose, because no later operation can name it at both targets. */
  private async withoutDrawn(answer: { readonly id?: bigint }): Promise<unknown> {
    if (answer.id === undefined) return answer
    await this.call('LeaseRevoke', { id: answer.id })
    return { ...answer, id: answer.id > 0n ? 'drawn' : answer.id }
  }

  private async call(name: keyof typeof methods, request: unknown): Promise<unknown> {
    const {
      service,
      request: codec,
      response,
    } = methods[name] as {
      readonly service: string
      readonly request: Message<unknown>
      readonly response: Message<unknown>
    }
    const response$ = this.client.call(`/etcdserverpb.${service}/${name}`, of(codec.encode(request)))
    try {
      return await lastValueFrom(
        response$.pipe(
          timeout(answerMs),
          map((answer) => response.decode(answer)),
        ),
      )
    } catch (error) {
      if (error instanceof Status) return { code: error.code, message: error.message }
      throw error
    }
  }
}
