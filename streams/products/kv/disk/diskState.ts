import { BehaviorSubject, defer, Observable, ReplaySubject, tap } from 'rxjs'
import type { KvResult } from '../../../../src/products/kv/result.js'
import { emptyStore } from '../../../../src/products/kv/store.js'
import type { LogIndex } from '../../../../src/raft/ids.js'
import { fn } from '../../../../src/options/checks.js'
import { checked } from '../../../../src/options/given.js'
import { takeOf } from '../../../stateMachine/durableParts.js'
import type { OpenStateMachine } from '../../../stateMachine/durableStateMachine.js'
import { stateMachineFailed } from '../../../stateMachine/stateMachine.js'
import { stateDirectory } from '../../../storage/disk/layout.js'
import type { DiskNotice } from '../../../storage/disk/notice.js'
import type { Snapshot } from '../../../storage/storage.js'
import type { KvState } from '../server/state.js'
import { unreadable } from './damage.js'
import { untilSpaceIn } from './fullDisk.js'
import { OpenState } from './openState.js'
import { progressTo } from './progress.js'

/** The options of `diskState`. */
export interface DiskStateOptions {
  /**
   * Called when the disk lacks space or a snapshot is refused, and with the progress of long work. Default: it is
   * ignored.
   */
  readonly notify?: (notice: DiskNotice) => void
}

/**
 * Keeps the keys and the history of a store on the disk, for the option `state` of `createKvServer` and
 * `createShardedServer`. The store can then be larger than the memory, and a server is ready at once when it starts.
 * Its files are in `state/` of the server's `diskStorage`. A `directory` of your own is for one server, and needs the
 * same `storage` each time.
 *
 * @example
 * import { createKvServer } from 'rxraft/kv'
 *
 * createKvServer({ id: 'n1', network, storage: diskStorage('./data/n1'), state: diskState() })
 */
export const diskState = (directory?: string, given: DiskStateOptions = {}): KvState => {
  const { notify } = checked(given, { notify: () => undefined }, { notify: fn })
  return (options) => {
    const store$ = new BehaviorSubject(emptyStore(options.limits))
    let location = directory
    let state: OpenState | undefined
    const open = (path?: string): Observable<OpenStateMachine<Uint8Array, KvResult>> =>
      new Observable((subscriber) => {
        location = directory ?? (path && stateDirectory(path))
        if (location === undefined) return subscriber.error(noDirectory)
        return using(location, (there, closing$, stop) =>
          OpenState.open(there, options, store$, {
            untilSpace: untilSpaceIn(there, { ...options, notify, closing$ }),
            progress: progressTo(notify, options.scheduler),
            warn: notify,
            stop,
          }),
        )
          .pipe(tap((opened) => (state = opened)))
          .subscribe(subscriber)
      })
    const snapshot = (lastApplied: LogIndex): Observable<Snapshot> => takeOf(state!, lastApplied)
    return {
      stateMachine: { open },
      store$,
      snapshot,
      images: {
        layout: () => state!.image.layout,
        onDisk: {
          pieces$: defer(() => state!.readImage()),
          portable$: defer(() => state!.readPortable()),
          check: (pieces, index) => state!.check(pieces, index),
          discard: () => void state!.image.discard(),
        },
      },
      isRestoring: () => false,
      usedBytes: () => state?.usedBytes() ?? 0,
      defragment: async (hasSlowReader) => (await state?.defragment(hasSlowReader)) ?? null,
      closed: () => Promise.resolve(used.get(location ?? '')),
    }
  }
}

/** The directories that this process has open, and those that it closes. They can be opened when that is done. */
const used = new Map<string, 'open' | Promise<void>>()

type Open = (directory: string, closing$: Observable<null>, stop: (reason: unknown) => void) => Promise<OpenState>

/** Opens a state, and closes it with the last subscription. */
const using = (directory: string, open: Open): Observable<OpenState> =>
  new Observable((subscriber) => {
    const former = used.get(directory)
    if (former === 'open') return subscriber.error(inUse(directory))
    used.set(directory, 'open')
    const closing$ = new ReplaySubject<null>(1)
    const opening = Promise.resolve(former).then(() => open(directory, closing$, (reason) => subscriber.error(reason)))
    opening.then(
      (state) => subscriber.next(state),
      (error: unknown) => subscriber.error(unreadable(directory, error)),
    )
    return () => {
      closing$.next(null)
      const closed = opening.then((state) => state.close()).catch(() => undefined)
      used.set(directory, closed)
      void closed.then(() => used.get(directory) === closed && used.delete(directory))
    }
  })

const noDirectory = stateMachineFailed('The storage of this server has no directory: name one for its state with `diskState(directory)`.')

const inUse = (directory: string): unknown =>
  stateMachineFailed(`Another server has the state in ${directory} open: give each its own, or none, and it lies in the server's storage.`)
