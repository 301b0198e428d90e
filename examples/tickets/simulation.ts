import assert from 'node:assert/strict'
import { DispatchError } from 'rxraft/store'
import type { SimulatedApp, SimulatedUser } from 'rxraft/testing'
import { mayDispatch, view } from './access.ts'
import { app, type CommandType, type State } from './app.ts'
import { box } from './box.ts'
import { jobs } from './jobs.ts'
import type { SendMail } from './mail.ts'
import { tokenOf, userOf } from './users.ts'

export type Customer = SimulatedUser<State, CommandType>

const show = { id: 'hamlet', title: 'Hamlet', seats: 12, holdSeconds: 20 }

/** A customer waits so long for an answer. */
const patienceMs = 500

export const isIndeterminate = (error: unknown): boolean => error instanceof DispatchError && error.mayBeApplied

/** Holds a seat that the page shows as free. True if the customer has it. */
export const holdFreeSeat = async ({ dispatch, getState, pick }: Customer, id: string): Promise<boolean> => {
  const seat = pick([...getState().box.seats.values()].filter(({ isFree }) => isFree))
  if (seat === undefined) return false
  const held = dispatch(box.held({ id, show: show.id, seat: seat.number }), { signal: AbortSignal.timeout(patienceMs) })
  return (await held.outcome())._tag === 'Reduced'
}

/** A hold whose answer was lost is repeated with the same id, so it gives no second booking. */
const book = async (customer: Customer, newId: () => string): Promise<void> => {
  const id = newId()
  await holdFreeSeat(customer, id).catch((error: unknown) => isIndeterminate(error) && holdFreeSeat(customer, id))
}

const assertDistinct = (values: ReadonlyArray<string>, what: string): void =>
  values.forEach((value, i) => assert.ok(values.indexOf(value) === i, `${value} ${what}`))

/** The box office with three customers, for `simulateStore`. */
export const simulation = (booking = book): SimulatedApp<typeof app.slices, string | undefined> => {
  /** The click for which each id of a booking was made. */
  const clicks = new Map<string, string>()
  /** The text of each mail, by its key. */
  const mails = new Map<string, string>()

  const send: SendMail = async ({ text }, { key }) => {
    if (Math.random() < 0.2) throw new Error('The mail service is down.')
    mails.set(key, text)
    await new Promise((resolve) => setTimeout(resolve, 300))
  }

  const visit = async (customer: Customer): Promise<unknown> => {
    const { name, dispatch, getState, pick, random } = customer
    const own = pick(getState().box.bookings.keys())
    if (own !== undefined && random() < 0.5) return dispatch(random() < 0.3 ? box.paid(own) : box.cancelled(own)).outcome()
    const click = `The click of ${name} at ${new Date().toISOString()}`
    return booking(customer, () => {
      const id = crypto.randomUUID()
      clicks.set(id, click)
      return id
    })
  }

  return {
    ...app,
    replica: (store) => jobs(store, send),
    setup: (store) => store.dispatch(box.opened(show)).result(),
    serve: { authenticate: userOf, tokenOf, view, mayDispatch, offline: true },
    users: { ann: visit, ben: visit, Zoë: visit },
    always: ({ box: { seats, bookings } }) => {
      const booked = [...bookings.values()].map(({ seat }) => `Seat ${seat}`)
      const clicked = [...bookings.keys()].map((id) => clicks.get(id) ?? id)
      assertDistinct(booked, 'is booked twice')
      assertDistinct(clicked, 'has booked two seats')
      for (const { number, isFree } of seats.values()) assert.equal(isFree, !booked.includes(`Seat ${number}`))
    },
    // Each hold is paid or has expired, and each paid booking has one mail.
    eventually: ({ box: { bookings } }) =>
      [...bookings].every(([id, { status }]) => status === 'paid' && [...mails.values()].filter((text) => text.includes(id)).length === 1),
    pagesAlways: ({ box: { bookings } }, user) => {
      for (const { owner } of bookings.values()) assert.ok(owner === user, `${user} sees a booking of ${owner}`)
    },
  }
}
