import * as t from 'io-ts'
import { type HashCheck, isOutvoted } from '../../../src/products/service/hashCheck/hashCheck.js'
import type { StoreResult } from '../../../src/products/store/log/replica.js'
import { reducer } from '../../../src/products/store/reduce/reducer.js'
import { answer } from '../../../src/values/reply.js'
import { present } from '../../../streams/base/rx/present.js'
import { storeAnswers } from '../../../streams/products/store/admin/storeAnswers.js'
import { openStoreOn } from '../../../streams/products/store/open/openStore.js'
import { createWiredRaft } from '../../../streams/server/createRaft.js'
import type { MakeRaft } from '../../../streams/server/contract/wiring.js'
import { storeOf } from '../../../streams/products/store/createStore.js'
import { slice } from '../../../streams/products/store/define/slice.js'
import type { createStoreMachine } from '../../../streams/products/store/log/machine.js'
import type { AnySlices } from '../../../streams/products/store/simulate/application.js'
import { heldUp } from '../../../streams/products/store/simulate/cluster/replica.js'
import { internalsOfStore } from '../../../streams/products/store/internals.js'
import { type OpenShop, rightPrice } from './application.js'

interface Desk {
  /** Bytes cannot be frozen, so a test can damage them as faulty memory would. */
  price: Uint8Array
  tickets: number[]
  padding: string
}

const Order = t.intersection([t.type({ ticket: t.number, padding: t.string }), t.partial({ keepsPadding: t.boolean, blocksMs: t.number })])

/** With the default, each scene would wait a minute for a verdict. */
const hashCheckMs = 5_000

const isDisputed = (check: HashCheck | null, id: string): boolean =>
  check !== null && check.replicas.every((one) => one.hasReported && (one.id !== id || one.standing !== 'Sound'))

const deskOf = (name: string, mustStop: () => boolean, block: (ms: number) => void) => {
  const initial: Desk = { price: Uint8Array.of(rightPrice), tickets: [], padding: '' }
  const sold = reducer(Order, (desk: Desk, { ticket, padding, keepsPadding, blocksMs = 0 }) => {
    block(blocksMs)
    if (keepsPadding === true) desk.padding = padding
    desk.tickets.push(ticket)
    return answer({ price: desk.price[0]!, isFromOutvoted: mustStop() })
  })
  return slice({ name, initial, reducers: { sold } })
}

/** A replica sells at the slice `main`. One that lacks this slice sells at `side`, which all replicas have. */
export const openStoreShop: OpenShop = async ({ platform, options, release, isApplying$, block }) => {
  const { lacksSlice = false } = release
  /** An outvoted store shows no new state, so the test reads that of its state machine. */
  let machine: ReturnType<typeof createStoreMachine>
  const mustStop = (): boolean => isOutvoted(machine.store$.value.hashCheck, present(store.raft.state$)!)
  const [main, side] = [deskOf('main', mustStop, block), deskOf('side', mustStop, block)]
  const makeRaft: MakeRaft<Uint8Array, StoreResult> = (given, wiring) =>
    createWiredRaft(
      { ...given, ...(typeof given.stateMachine === 'function' && { stateMachine: heldUp(given.stateMachine, isApplying$) }) },
      wiring,
    )
  const watchedStore: typeof storeOf<AnySlices> = (given, wiring) =>
    storeOf(given, { ...wiring, createMachine: (...parts) => (machine = wiring.createMachine!(...parts)) }, makeRaft)
  const store = await openStoreOn<AnySlices>(
    { ...platform, storeOf: watchedStore },
    { ...options, slices: lacksSlice ? { side } : { main, side }, hashCheckMs },
  )
  const desks = () => Object.values(machine.store$.value.state) as ReadonlyArray<Desk>
  return {
    replica: store,
    raft: store.raft,
    answers: (replica) => storeAnswers(replica, store, internalsOfStore(store)),
    sell: async (order, signal) => (await store.dispatch((lacksSlice ? side : main).sold(order), { signal }).outcome()).answer,
    soldTickets: () => desks().flatMap(({ tickets }) => tickets),
    memory: {
      overwritePrice: (price) => desks().forEach((desk) => desk.price.fill(price)),
      isDisputed: () => isDisputed(machine.store$.value.hashCheck, store.id),
    },
  }
}
