import { EMPTY, map, type Observable } from 'rxjs'
import type { KvStore } from '../../../../src/products/kv/store.js'
import type { Server } from '../../../../src/raft/state/server.js'
import { present } from '../../../base/rx/present.js'
import type { Raft } from '../../../server/contract/raftServer.js'
import type { SnapshotOptions } from '../../../sinks/snapshotPolicy.js'
import { snapshotStore } from '../../../storage/snapshotStore.js'
import { decodeJson, encodeQuestion } from '../question.js'
import { bytesOf, hasSpaceForImage } from './images.js'
import type { resolvedKvServer } from './options.js'
import { ImageReceiver } from './receivingImages.js'
import { sendingImages, type SendingOptions } from './sendingImages.js'
import { shortReplay } from './shortReplay.js'
import type { KvStateParts } from './state.js'

/** The state of a server, and the ways of its snapshots. */
export interface ServerState {
  readonly parts: KvStateParts
  /** The option of its Raft server. */
  readonly snapshots: SnapshotOptions
  /** The layout of the images that it takes now. */
  readonly layout: () => string | null
  /** Bounds the time of a restart, unless the options say when to take snapshots. Emits nothing. */
  readonly keepReplayShort: (takeSnapshot: () => Observable<unknown>) => Observable<never>
}

export const serverState = (resolved: ReturnType<typeof resolvedKvServer>, raft: () => Pick<Raft, 'state$' | 'ask'>): ServerState => {
  const { limits, scheduler, snapshots, quotaBytes, imagesFromBytes } = resolved
  const server = (): Server => present(raft().state$)!
  const mayBeImage = (store: KvStore): boolean => bytesOf(store) >= imagesFromBytes
  const writesImage = (store: KvStore): boolean => mayBeImage(store) && hasSpaceForImage(store, quotaBytes)
  const parts = resolved.state({ limits, scheduler, writesImage })
  const { images, store$, take, check } = parts
  const receiver = new ImageReceiver(images)
  const sending: SendingOptions = {
    images,
    store$,
    server,
    scheduler,
    makesImage: () => mayBeImage(store$.value),
    askLayout: (peer) => (raft().ask(peer, encodeQuestion({ _tag: 'ShowLayout' })) ?? EMPTY).pipe(map(decodeJson)),
  }
  const sink: typeof snapshotStore = (storage) => sendingImages(receiver.around(snapshotStore(storage, check), storage), storage, sending)
  const replay = (snapshots.everyEntries ?? snapshots.everyBytes) === undefined ? images?.replay : undefined
  return {
    parts,
    snapshots: { ...snapshots, ...(take && { take }), sink },
    layout: () => receiver.layout(),
    keepReplayShort: (takeSnapshot) => (replay ? shortReplay({ store$, server, replay, writesImage, takeSnapshot, scheduler }) : EMPTY),
  }
}
