import { concat, concatMap, defer, from, map, NEVER, of, retry, type Subscription, throwError, timer } from 'rxjs'
import { type WatchRequest, watchRequest, watchResponse, type WatchResponse } from '../../../../streams/products/kv/etcd/messages/watch.js'
import { noWatch } from '../../etcdCompare/watches.js'
import type { EtcdPorts } from './ports.js'

/** All keys there are. */
const everything = { key: Buffer.of(0), rangeEnd: Buffer.of(0) }

export interface Written {
  readonly key: string
  readonly value: string
}

/**
 * Watches all keys from the first write on. When a connection ends, it goes on at another server, from the revision
 * after the last one. Each write here has a revision of its own. So a gap is an event that was missed, and a repetition
 * one that came twice.
 */
export class Watcher {
  /** The last revision that came. */
  revision = 1
  readonly violations: string[] = []
  private readonly watching: Subscription

  constructor(ports: EtcdPorts, place: () => string, seen: (written: Written) => void) {
    const response$ = defer(() => {
      const request: WatchRequest = { _tag: 'Create', value: { ...noWatch, ...everything, startRevision: this.revision + 1 } }
      return ports.at(place()).call('/etcdserverpb.Watch/Watch', concat(of(watchRequest.encode(request)), NEVER))
    })
    this.watching = response$
      .pipe(
        map((bytes) => watchResponse.decode(bytes)),
        concatMap((response) => (response.canceled ? throwError(() => this.canceled(response)) : from(response.events))),
        retry({ delay: () => timer(50) }),
      )
      .subscribe(({ kv }) => {
        this.note(kv!.modRevision)
        seen({ key: Buffer.from(kv!.key).toString(), value: Buffer.from(kv!.value).toString() })
      })
  }

  end(): void {
    this.watching.unsubscribe()
  }

  private note(revision: number): void {
    if (revision !== this.revision + 1) this.violations.push(`a watch told revision ${revision} after ${this.revision}`)
    this.revision = revision
  }

  /** A server that came late may lack a revision that is asked for. It is asked again. */
  private canceled({ compactRevision, cancelReason }: WatchResponse): Error {
    if (compactRevision > 0) this.violations.push(`the history after revision ${this.revision} is gone: it begins at ${compactRevision}`)
    return new Error(cancelReason)
  }
}
