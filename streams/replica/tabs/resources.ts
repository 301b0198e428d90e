import { fromEvent, map, NEVER, type Observable, type SchedulerLike, startWith } from 'rxjs'
import { noMembers, votersOnly } from '../../../src/raft/state/configuration.js'
import { nodeId } from '../../../src/raft/ids.js'
import { heldLocks$, type Lock, locked } from '../../base/browser/locks.js'
import { startWorkerTimer } from '../../base/browser/workerTimers.js'
import type { Network } from '../../network/network.js'
import { broadcastNetwork } from '../../network/tabs/broadcastNetwork.js'
import { indexedDbStorage } from '../../storage/indexedDb/indexedDbStorage.js'
import type { Storage } from '../../storage/storage.js'
import { clockWith } from '../../base/time/clock.js'

/** The names of the servers. So many tabs can be open, and the next one waits until one is closed. */
export const names: ReadonlyArray<string> = ['n1', 'n2', 'n3', 'n4', 'n5', 'n6', 'n7', 'n8', 'n9']

/** The server that bootstraps the cluster. All others join it. */
export const founder = names[0]!

/** The resources that the tabs of a site share, as one tab sees them. */
export interface TabResources {
  /** Emits the state of the lock `name`, which one tab can have. It is held while it is subscribed to. */
  readonly locked: (name: string) => Observable<Lock>
  /** The locks that tabs hold now. Completes. */
  readonly locks$: Observable<ReadonlyArray<string>>
  /** The name that this tab had before it was loaded again, and `remember` for the one that it has now. */
  readonly lastName: () => string | null
  readonly remember: (id: string) => void
  /** True while the user can see this tab. Emits the current value at once. */
  readonly isVisible$: Observable<boolean>
  readonly network: (id: string) => Network
  readonly storage: (id: string) => Storage
  readonly scheduler: SchedulerLike
}

/** The part of a page's `document` that is used. A worker has none. */
interface Page extends Pick<EventTarget, 'addEventListener' | 'removeEventListener'> {
  readonly visibilityState: string
}

/** The data that a tab keeps across a reload. A duplicated tab has the same data, so the lock of a name decides. */
interface Memory {
  getItem(key: string): string | null
  setItem(key: string, value: string): void
}

const isVisible = (page: Page): boolean => page.visibilityState === 'visible'

/** The resources of that site in this browser. */
export const tabResourcesOf = (site: string): TabResources => {
  const { document: page, sessionStorage: memory } = globalThis as unknown as { readonly document?: Page; readonly sessionStorage?: Memory }
  const prefix = `${site} `
  const key = `rxraft ${site}`
  const scheduler = clockWith(startWorkerTimer)
  return {
    locked: (name) => locked(prefix + name),
    locks$: heldLocks$.pipe(map((held) => held.flatMap((name) => (name.startsWith(prefix) ? [name.slice(prefix.length)] : [])))),
    lastName: () => memory?.getItem(key) ?? null,
    remember: (id) => memory?.setItem(key, id),
    isVisible$:
      page === undefined
        ? NEVER.pipe(startWith(true))
        : fromEvent(page, 'visibilitychange').pipe(
            map(() => isVisible(page)),
            startWith(isVisible(page)),
          ),
    network: (id) => broadcastNetwork({ id, site, peers: names.filter((name) => name !== id), scheduler }),
    storage: (id) => indexedDbStorage(prefix + id, id === founder ? votersOnly([nodeId(id)]) : noMembers),
    scheduler,
  }
}
