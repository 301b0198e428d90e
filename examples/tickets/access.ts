import type { StoreCommand } from 'rxraft/store'
import { where } from 'rxraft/ws'
import type { State } from './app.ts'
import { box } from './box.ts'

/** What a page gets: the shows on sale, their seats, and the bookings of its user. No other row leaves the server. */
export const view = ({ box: { shows, seats, bookings } }: State, user: { id: string }): Pick<State, 'box'> => ({
  box: { shows: where(shows, 'isOnSale', true), seats, bookings: where(bookings, 'owner', user.id) },
})

/** A page may send the commands of a customer. Their reducers check who owns a booking. */
export const mayDispatch = (command: StoreCommand): true | string =>
  [box.held, box.paid, box.cancelled].some(({ match }) => match(command)) || 'Only the box office may do that.'
