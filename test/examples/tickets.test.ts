import { afterEach, beforeEach, expect, it } from '@jest/globals'
import { randomUUID } from 'node:crypto'
import { mayDispatch, view } from '../../examples/tickets/access.js'
import { app, type AppStore } from '../../examples/tickets/app.js'
import { box, maxHolds } from '../../examples/tickets/box.js'
import { memoryNetwork, memoryStorage } from '../../streams/index.js'
import { createStore } from '../../streams/store.js'
import { pureStore } from '../../streams/products/store/testing/pureStore.js'

/* The rules of examples/tickets. test/e2e/tickets.test.ts runs its processes. */

let store: AppStore
const [ann, ben] = [{ user: 'Zoë' }, { user: '李雷' }]
const id = randomUUID()
const hold = (seat: number, as: { user: string }, booking: string = randomUUID()) =>
  store.dispatch(box.held({ id: booking, show: 'gull', seat }), as).outcome()

beforeEach(async () => {
  store = createStore({ ...app, id: 'n1', network: memoryNetwork().join('n1'), storage: memoryStorage(['n1']) })
  store.start()
  await store.dispatch(box.opened({ id: 'gull', title: 'Чайка', seats: 10 })).result()
  await hold(1, ann, id)
})
afterEach(() => void store.close())

it('a seat has one booking, and a repeated hold gets the same one', async () => {
  expect(await hold(1, ben)).toMatchObject({ reason: 'seat-taken' })
  expect(await hold(1, ben, id)).toMatchObject({ reason: 'id-in-use' })
  expect(await hold(11, ben)).toMatchObject({ reason: 'not-on-sale' })
  expect(await hold(1, ann, id)).toMatchObject({ answer: { id, title: 'Чайка', owner: 'Zoë', status: 'held' } })
  expect(store.getState().box.bookings.size).toBe(1)
})

it('only the owner pays and cancels, and then the seat is free', async () => {
  expect(await store.dispatch(box.paid(id), ben).outcome()).toMatchObject({ reason: 'no-booking' })
  expect(await store.dispatch(box.cancelled(id), ben).outcome()).toMatchObject({ reason: 'no-booking' })
  expect(await store.dispatch(box.paid(id), ann).outcome()).toMatchObject({ answer: { status: 'paid' } })
  await store.dispatch(box.cancelled(id), ann).result()
  expect(await hold(1, ben)).toMatchObject({ _tag: 'Reduced' })
})

it('a hold expires at its time, unless it is paid, and a repeated payment gives no second mail', () => {
  const { reduce } = pureStore(app)
  const held = store.getState()
  const now = held.box.bookings.get(id)!.expiresAt!
  expect(reduce(held, box.expired(id), { now: now - 1 }).state.box.bookings.size).toBe(1)
  expect(reduce(held, box.expired(id), { now }).state.box.seats.get('gull.1')).toMatchObject({ isFree: true })
  const paid = reduce(held, box.paid(id), { ...ann, now }).state
  expect(reduce(paid, box.expired(id), { now }).state.box.bookings.get(id)).toMatchObject({ status: 'paid', mailAt: now })
  expect(reduce(reduce(paid, box.confirmed(id)).state, box.paid(id), ann).state.box.bookings.range('mailAt').size).toBe(0)
})

it('the holds of a user have a limit, and paid seats do not count', async () => {
  for (let seat = 2; seat <= maxHolds; seat++) await hold(seat, ann)
  expect(await hold(10, ann)).toMatchObject({ reason: 'too-many-holds' })
  await store.dispatch(box.paid(id), ann).result()
  expect(await hold(10, ann)).toMatchObject({ _tag: 'Reduced' })
})

it('after the sale, a hold can only be cancelled, and a paid booking stays', async () => {
  const paid = randomUUID()
  await hold(2, ann, paid)
  await store.dispatch(box.paid(paid), ann).result()
  await store.dispatch(box.closed('gull')).result()
  expect(await store.dispatch(box.paid(id), ann).outcome()).toMatchObject({ reason: 'not-on-sale' })
  expect(await store.dispatch(box.cancelled(paid), ann).outcome()).toMatchObject({ reason: 'not-on-sale' })
  await store.dispatch(box.cancelled(id), ann).result()
  expect([...store.getState().box.bookings.keys(), ...store.getState().box.seats.keys()]).toEqual([paid])
})

it('a page sees that a seat is taken, and not by whom', () => {
  const seen = view(store.getState(), { id: ben.user })
  expect(seen.box.seats.get('gull.1')).toEqual({ show: 'gull', number: 1, isFree: false })
  expect(JSON.stringify(seen)).not.toMatch(new RegExp(`${ann.user}|${id}`))
  expect([...view(store.getState(), { id: ann.user }).box.bookings.keys()]).toEqual([id])
})

it('a page sends only the commands of a customer', () => {
  expect(mayDispatch(box.paid(id))).toBe(true)
  expect(mayDispatch(box.closed('gull'))).toBe('Only the box office may do that.')
})
