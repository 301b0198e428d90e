import type { VNode } from 'preact'
import type { Connection, PageStatus } from 'rxraft/store'
import type { State } from '../app.ts'
import type { Booking } from '../box.ts'

declare const VERSION: number

export interface Actions {
  readonly hold: (show: string, seat: number) => void
  readonly pay: (id: string) => void
  readonly cancel: (id: string) => void
  readonly logOut: () => void
}

export const Login = ({ logIn }: { logIn: (name: string) => void }): VNode => (
  <main>
    <h1>Tickets</h1>
    <form
      onSubmit={(event) => {
        event.preventDefault()
        logIn(event.currentTarget.querySelector('input')?.value ?? '')
      }}
    >
      <input aria-label="Your name" placeholder="Your name" required maxLength={64} pattern=".*\S.*" /> <button>Log in</button>
    </form>
  </main>
)

const Hall = ({ show, box: { shows, seats, bookings }, actions }: Pick<State, 'box'> & { show: string; actions: Actions }): VNode => {
  const own = new Map([...bookings.values()].filter((booking) => booking.show === show).map(({ seat, status }) => [seat, status]))
  const title = shows.get(show)?.title
  return (
    <section aria-label={title}>
      <h2>{title}</h2>
      <div class="hall">
        {[...seats.by('place', [show]).values()].map(({ number, isFree }) => {
          const look = own.get(number) ?? (isFree ? 'free' : 'taken')
          return (
            <button
              key={number}
              class={look}
              aria-label={`Seat ${number}, ${look}`}
              disabled={!isFree}
              onClick={() => actions.hold(show, number)}
            >
              {number}
            </button>
          )
        })}
      </div>
    </section>
  )
}

/** A page gets only states of the version that it was built for. */
const seatOf = ({ seat, place }: Booking): string => (VERSION < 2 ? `seat ${seat}` : `row ${place!.row}, seat ${place!.seat}`)

const OtherVersion = ({ fit, isSaved }: PageStatus): VNode => (
  <p role="status">
    {fit === 'Early' ? 'This version is not active yet.' : 'There is a new version, and this page shows no more changes.'}{' '}
    <button disabled={!isSaved} onClick={() => location.reload()}>
      Reload
    </button>
  </p>
)

const Ticket = ({ id, booking, isOnSale, actions }: { id: string; booking: Booking; isOnSale: boolean; actions: Actions }): VNode => (
  <li>
    <span>
      <bdi>{booking.title}</bdi>, {seatOf(booking)}: {booking.status}
      {booking.expiresAt !== undefined && ` until ${new Date(booking.expiresAt).toLocaleTimeString()}`}
    </span>
    {booking.status === 'held' && <button onClick={() => actions.pay(id)}>Pay</button>}
    {(booking.status === 'held' || isOnSale) && <button onClick={() => actions.cancel(id)}>Cancel</button>}
  </li>
)

interface TicketsProps {
  readonly user: string
  readonly state: State
  readonly status: PageStatus
  readonly connection: Connection
  readonly alert: string
  readonly actions: Actions
}

export const Tickets = ({ user, state: { box }, status, connection, alert, actions }: TicketsProps): VNode => {
  const tickets = [...box.bookings].map(([id, booking]) => ({ id, booking, isOnSale: box.shows.has(booking.show) }))
  return (
    <main>
      <header>
        <h1>
          Tickets of <bdi>{user}</bdi>
        </h1>
        <output>
          {connection._tag === 'Following' ? 'Online' : 'Offline'}
          {status.pending > 0 && `, ${status.pending} to send${status.isSaved ? ' (saved here)' : ''}`}
        </output>
        <button onClick={actions.logOut}>Log out</button>
      </header>
      {status.fit !== 'Current' && <OtherVersion {...status} />}
      <p role="alert">{alert}</p>
      <div class="columns">
        <div>
          {[...box.shows.keys()].map((show) => (
            <Hall key={show} show={show} box={box} actions={actions} />
          ))}
        </div>
        <section>
          <h2>Your bookings</h2>
          {tickets.length === 0 && <p>{status.phase === 'Loading' ? 'Loading…' : 'Choose a seat to hold it.'}</p>}
          <ul>
            {tickets
              .toSorted((a, b) => Number(b.isOnSale) - Number(a.isOnSale))
              .map((ticket) => (
                <Ticket key={ticket.id} {...ticket} actions={actions} />
              ))}
          </ul>
        </section>
      </div>
    </main>
  )
}
