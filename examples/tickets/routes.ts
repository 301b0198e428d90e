import type { Dispatched } from 'rxraft/store'
import { z } from 'zod'
import type { AppStore, State } from './app.ts'
import { box, declines, hold, type Reason } from './box.ts'
import { type Call, HttpError, type Route } from './http.ts'
import { userOf } from './users.ts'

const paging = z.object({ limit: z.coerce.number().int().min(1).max(1_000).default(50), after: z.string().nullable().default(null) })

const withIds = <Row>(rows: Iterable<readonly [string, Row]>): Array<{ id: string } & Row> => [...rows].map(([id, row]) => ({ id, ...row }))

/** A reason that `declines` lacks does not compile here. */
const replyOf = async (dispatched: Dispatched<object, Reason>): Promise<object> => {
  const outcome = await dispatched.outcome()
  if (outcome._tag === 'Reduced') return outcome.answer
  throw new HttpError(outcome.reason === 'no-booking' ? 404 : 409, outcome.reason, declines[outcome.reason])
}

const asUser = ({ token, signal }: Call): { user: string; signal: AbortSignal } => {
  const user = userOf(token)
  if (user === undefined) throw new HttpError(401, 'no-user', 'Send the header "Authorization: Bearer NAME", with the name URL-encoded.')
  return { user, signal }
}

export const routesOf = (store: AppStore): ReadonlyArray<Route> => {
  /** Has every command that was answered before, also by another replica. */
  const read = ({ signal }: Call): Promise<State['box']> => store.read((state) => state.box, { signal })

  const shows = async (call: Call): Promise<unknown> => {
    const page = (await read(call)).shows.by('isOnSale', true, paging.parse(call.query))
    return { shows: withIds(page), next: page.next }
  }
  const freeSeats = async (call: Call): Promise<unknown> => {
    const seats = [...(await read(call)).seats.by('place', [call.id]).values()]
    if (seats.length === 0) throw new HttpError(404, 'not-on-sale', declines['not-on-sale'])
    return { free: seats.filter(({ isFree }) => isFree).map(({ number }) => number) }
  }
  const bookings = async (call: Call): Promise<unknown> => {
    const { user } = asUser(call)
    const page = (await read(call)).bookings.by('owner', user, paging.parse(call.query))
    return { bookings: withIds(page), next: page.next }
  }

  return [
    [/^GET \/shows$/, shows],
    [/^GET \/shows\/([^/]+)\/seats$/, freeSeats],
    [/^GET \/bookings$/, bookings],
    [/^POST \/bookings$/, (call) => replyOf(store.dispatch(box.held(hold.parse(call.body)), asUser(call)))],
    [/^POST \/bookings\/([^/]+)\/pay$/, (call) => replyOf(store.dispatch(box.paid(call.id), asUser(call)))],
    [/^DELETE \/bookings\/([^/]+)$/, (call) => replyOf(store.dispatch(box.cancelled(call.id), asUser(call)))],
  ]
}
