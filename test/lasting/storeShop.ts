import * as t from 'io-ts'
import { isOutvoted } from '../../src/service/hashCheck/hashCheck.js'
import type { StoreResult } from '../../src/store/log/replica.js'
import { reducer } from '../../src/store/reduce/reducer.js'
import { answer } from '../../src/store/reduce/reply.js'
import { present } from '../../streams/base/rx/present.js'
import { storeAnswers } from '../../streams/open/admin/storeAnswers.js'
import { openStoreOn } from '../../streams/open/open.js'
import { createRaft } from '../../streams/raft/server/createRaft.js'
import { storeOver } from '../../streams/store/createStore.js'
import { slice } from '../../streams/store/define/slice.js'
import { internalsOfStore } from '../../streams/store/internals.js'
import type { AnySlices } from '../../streams/testing/app/application.js'
import { heldUp } from '../../streams/testing/app/cluster/replica.js'
import { type OpenShop, rightPrice } from './application.js'

interface Desk {
  /** Bytes cannot be frozen, so a test can damage them as faulty memory would. */
  price: Uint8Array
  tickets: number[]
}

/** With the default, each scene would wait a minute for a verdict. */
const hashCheckMs = 5_000

const deskOf = (name: string, mustStop: () => boolean) => {
  const initial: Desk = { price: Uint8Array.of(rightPrice), tickets: [] }
  const sold = reducer(t.type({ ticket: t.number, padding: t.string }), (desk: Desk, { ticket }) => {
    desk.tickets.push(ticket)
    return answer({ price: desk.price[0]!, isFromOutvoted: mustStop() })
  })
  return slice({ name, initial, reducers: { sold } })
}

/** A replica sells at the slice `main`. One that lacks this slice sells at the slice `side`, which all replicas have. */
export const openStoreShop: OpenShop = async ({ platform, options, release, isApplying$ }) => {
  const { lacksSlice = false, stopIfOutvoted = false } = release
  const mustStop = (): boolean => stopIfOutvoted && isOutvoted(replica$.value.hashCheck, present(store.raft.state$)!)
  const [main, side] = [deskOf('main', mustStop), deskOf('side', mustStop)]
  const makeRaft: typeof createRaft<Uint8Array, StoreResult> = (given) =>
    createRaft({ ...given, ...(typeof given.stateMachine === 'function' && { stateMachine: heldUp(given.stateMachine, isApplying$) }) })
  const store = await openStoreOn<AnySlices>(
    { ...platform, createStore: (given) => storeOver(makeRaft, given) },
    { ...options, slices: lacksSlice ? { side } : { main, side }, stopIfOutvoted, hashCheckMs },
  )
  const { replica$ } = internalsOfStore(store)
  const desks = () => Object.values(replica$.value.state) as ReadonlyArray<Desk>
  return {
    replica: store,
    raft: store.raft,
    answers: (replica) => storeAnswers(replica, store),
    sell: async (order) => (await store.dispatch((lacksSlice ? side : main).sold(order)).outcome()).answer,
    soldTickets: () => desks().flatMap(({ tickets }) => tickets),
    memory: {
      overwritePrice: (price) => desks().forEach((desk) => desk.price.fill(price)),
      isDisputed: () => replica$.value.hashCheck?.replicas.some(({ id, standing }) => id === store.id && standing !== 'Sound') === true,
    },
  }
}
