import { answer, decline, slice, table } from 'rxraft/store'
import { z } from 'zod'

export interface Show {
  title: string
  isOnSale: boolean
  /** How long a seat is held for a customer who has not paid. */
  holdSeconds: number
}

/** Everyone may see a seat, so it does not say who has it. Only a show that is on sale has seats. */
export interface Seat {
  show: string
  number: number
  isFree: boolean
}

export interface Place {
  row: string
  seat: number
}

/** Only its owner may see a booking. It has all that is printed on the ticket. */
export interface Booking {
  show: string
  title: string
  seat: number
  /** Each booking has it from version 2 on. */
  place?: Place
  /** The price at the time of the booking. */
  cents: number
  owner: string
  status: 'held' | 'paid'
  /** When a hold ends. */
  expiresAt?: number
  /** Since when a paid booking waits for its mail. */
  mailAt?: number
}

/** A command that opens, closes or imports a show changes a row for each seat, and must end long before an election. */
export const maxSeats = 500
export const maxHolds = 6

/** The reasons for which a command is declined, with the sentence for the user. */
export const declines = {
  'no-user': 'Log in first.',
  'not-on-sale': 'This is not on sale. Choose another show or seat.',
  'seat-taken': 'This seat is taken. Choose another one.',
  'too-many-holds': `You hold ${maxHolds} seats. Pay for one, or cancel one.`,
  'id-in-use': 'This id is in use. Choose another one.',
  'no-booking': 'You have no such booking.',
}
export type Reason = keyof typeof declines

export const userName = z.string().trim().normalize().min(1).max(64)
const showId = z.string().regex(/^[a-z0-9-]{1,40}$/, 'Use 1 to 40 lower-case letters, digits and dashes')
const title = z.string().trim().min(1).max(100)
const seatNumber = z.int().min(1).max(maxSeats)
const bookingId = z.string().max(64)

const opening = z.object({ id: showId, title, seats: seatNumber, holdSeconds: z.int().min(1).max(86_400).default(600) })
const pastShow = z.object({ id: showId, title, owners: z.array(userName).max(maxSeats) })
export const hold = z.object({ id: z.uuid(), show: showId, seat: seatNumber })

const seatKey = (show: string, seat: number): string => `${show}.${seat}`

const seatsPerRow = 12

/** The rows are A to Z, and then AA, BB and so on. */
export const placeOf = (number: number): Place => {
  const row = Math.floor((number - 1) / seatsPerRow)
  return { row: String.fromCharCode(65 + (row % 26)).repeat(1 + Math.floor(row / 26)), seat: number - row * seatsPerRow }
}

/** The first row costs more. */
const priceOf = (seat: number): number => (seat <= seatsPerRow ? 4_500 : 3_000)

/** Until version 2 is active, its code must write the rows of version 1. */
const seatIn = (version: number, seat: number): Pick<Booking, 'seat' | 'place'> => (version < 2 ? { seat } : { seat, place: placeOf(seat) })

/** The box office. Its tables change together, so they are one slice. */
export const box = slice({
  name: 'box',
  initial: {
    shows: table<Show>().index('isOnSale'),
    seats: table<Seat>().index('place', ['show', 'number']),
    bookings: table<Booking>().index('owner').index('status', ['owner', 'status']).index('expiresAt').index('mailAt'),
  },
  reducers: (reducer) => ({
    /** The caller chooses the id. So it can repeat a hold whose answer was lost, and gets the same booking. */
    held: reducer(hold, ({ shows, seats, bookings }, { id, show, seat }, { user, now, version }) => {
      if (user === null) return decline('no-user')
      const known = bookings.get(id)
      if (known?.owner === user && known.show === show && known.seat === seat) return answer({ id, ...known })
      if (known !== undefined) return decline('id-in-use')

      const [sale, place] = [shows.get(show), seats.get(seatKey(show, seat))]
      if (sale === undefined || place === undefined) return decline('not-on-sale')
      if (!place.isFree) return decline('seat-taken')
      if (bookings.by('status', [user, 'held']).size >= maxHolds) return decline('too-many-holds')

      const booking: Booking = {
        show,
        title: sale.title,
        ...seatIn(version, seat),
        cents: priceOf(seat),
        owner: user,
        status: 'held',
        expiresAt: now + 1_000 * sale.holdSeconds,
      }
      place.isFree = false
      bookings.set(id, booking)
      return answer({ id, ...booking })
    }),

    paid: reducer(bookingId, ({ seats, bookings }, id, { user, now }) => {
      const booking = bookings.get(id)
      if (booking?.owner !== user) return decline('no-booking')
      if (booking.status === 'paid') return answer({ id, ...booking })
      if (!seats.has(seatKey(booking.show, booking.seat))) return decline('not-on-sale')
      booking.status = 'paid'
      booking.mailAt = now
      delete booking.expiresAt
      return answer({ id, ...booking })
    }),

    cancelled: reducer(bookingId, ({ seats, bookings }, id, { user }) => {
      const booking = bookings.get(id)
      if (booking?.owner !== user) return decline('no-booking')
      const place = seats.get(seatKey(booking.show, booking.seat))
      if (place !== undefined) place.isFree = true
      else if (booking.status === 'paid') return decline('not-on-sale')
      bookings.delete(id)
      return answer({ id })
    }),

    /** A payment may have come first. */
    expired: reducer(bookingId, ({ seats, bookings }, id, { now }) => {
      const booking = bookings.get(id)
      if (booking?.expiresAt === undefined || booking.expiresAt > now) return
      const place = seats.get(seatKey(booking.show, booking.seat))
      if (place !== undefined) place.isFree = true
      bookings.delete(id)
    }),

    confirmed: reducer(bookingId, ({ bookings }, id) => {
      delete bookings.get(id)?.mailAt
    }),

    opened: reducer(opening, ({ shows, seats }, { id, title, seats: count, holdSeconds }) => {
      if (shows.has(id)) return decline('id-in-use')
      shows.set(id, { title, isOnSale: true, holdSeconds })
      for (let number = 1; number <= count; number++) seats.set(seatKey(id, number), { show: id, number, isFree: true })
      return answer({ id })
    }),

    closed: reducer(showId, ({ shows, seats }, id) => {
      const show = shows.get(id)
      if (show === undefined) return decline('not-on-sale')
      show.isOnSale = false
      for (const key of [...seats.by('place', [id]).keys()]) seats.delete(key)
      return answer({ id })
    }),

    /** Adds a show of the past, with the owner of each seat. */
    imported: reducer(pastShow, ({ shows, bookings }, { id, title, owners }, { version }) => {
      if (shows.has(id)) return decline('id-in-use')
      shows.set(id, { title, isOnSale: false, holdSeconds: 0 })
      for (const [i, owner] of owners.entries())
        bookings.set(seatKey(id, i + 1), { show: id, title, ...seatIn(version, i + 1), cents: priceOf(i + 1), owner, status: 'paid' })
      return answer({ id })
    }),
  }),
})
