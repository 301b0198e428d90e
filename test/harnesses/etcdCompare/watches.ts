import { filter, firstValueFrom, map, type Observable, ReplaySubject, Subject, type Subscription } from 'rxjs'
import { setTimeout as pause } from 'node:timers/promises'
import {
  type WatchCreateRequest,
  type WatchRequest,
  watchRequest,
  watchResponse,
  type WatchResponse,
} from '../../../streams/products/kv/etcd/messages/watch.js'
import type { GrpcClient } from './client.js'

/** From here on, ids belong to the marks. */
const firstMark = 1_000_000
const everyWatch = -1

/**
 * One call of `Watch`, and what it has sent. etcd may put events of several revisions in one response, and responses
 * of different watches may overtake each other. So the events are listed one by one, for each watch.
 */
export class Watches {
  private readonly request$ = new Subject<WatchRequest>()
  private readonly response$ = new Subject<WatchResponse>()
  private readonly listening: Subscription
  private received: Record<string, unknown[]> = {}
  private mark = firstMark
  private dropped = 0

  constructor(client: GrpcClient) {
    const response$ = client.call('/etcdserverpb.Watch/Watch', this.request$.pipe(map((request) => watchRequest.encode(request))))
    this.listening = response$.pipe(map((response) => watchResponse.decode(response))).subscribe({
      next: (response) => {
        this.note(response)
        this.response$.next(response)
      },
      error: (error: unknown) => this.response$.error(error),
    })
  }

  send(request: WatchRequest): void {
    this.request$.next(request)
  }

  /** Waits until the watches have sent all events up to a revision; null waits only for the answers to requests. */
  async catchUp(revision: number | null): Promise<void> {
    let dropped: number
    do {
      dropped = this.dropped
      const watchId = ++this.mark
      // Answers to requests come in order, so those to earlier ones are there after this one.
      await this.after({ _tag: 'Create', value: { ...noWatch, watchId } }, (response) => response.watchId === watchId)
      if (revision !== null) await this.progressTo(revision)
      this.send({ _tag: 'Cancel', value: { watchId } })
    } while (dropped !== this.dropped)
  }

  /** Returns what each watch has sent since the last call. */
  take(): Readonly<Record<string, unknown>> {
    const { received } = this
    this.received = {}
    return received
  }

  end(): void {
    this.listening.unsubscribe()
  }

  /** etcd does not answer while one of the watches is behind. */
  private async progressTo(revision: number): Promise<void> {
    let isThere = false
    const there = this.response$.subscribe({
      next: ({ watchId, created, header }) => (isThere ||= watchId === everyWatch && !created && header!.revision >= revision),
      error: () => undefined,
    })
    for (let round = 0; !isThere; round++) {
      if (round > 1_000) throw new Error(`The watches did not reach revision ${revision}.`)
      this.send({ _tag: 'Progress', value: {} })
      await pause(round < 5 ? 1 : 10)
    }
    there.unsubscribe()
  }

  private async after(request: WatchRequest, isAnswer: (response: WatchResponse) => boolean): Promise<void> {
    const answer$ = new ReplaySubject<WatchResponse>(1)
    this.response$.pipe(filter(isAnswer)).subscribe(answer$)
    this.send(request)
    await firstValueFrom(answer$ as Observable<WatchResponse>)
  }

  private note({ events, ...response }: WatchResponse): void {
    const { watchId, created, canceled, compactRevision } = response
    if (watchId >= firstMark || (watchId === everyWatch && !created)) return
    const received = (this.received[watchId] ??= [])
    if (created || canceled) received.push(response)
    received.push(...events)
    if (compactRevision === 0) return
    // etcd keeps a watch whose events were compacted away until the client cancels it, as etcd's own client does.
    this.dropped++
    this.send({ _tag: 'Cancel', value: { watchId } })
  }
}

export const noWatch: WatchCreateRequest = {
  key: Uint8Array.of(1),
  rangeEnd: new Uint8Array(0),
  startRevision: 0,
  progressNotify: false,
  filters: [],
  prevKv: false,
  watchId: 0,
  fragment: false,
}
