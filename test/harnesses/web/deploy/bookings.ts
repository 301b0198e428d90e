import assert from 'node:assert/strict'
import { randomUUID } from 'node:crypto'
import { setTimeout as pause } from 'node:timers/promises'
import { type Booking, maxSeats, placeOf } from '../../../../examples/tickets/box.js'
import type { Release } from './releases.js'
import { type Site, until } from './site.js'

/* What was acknowledged never changes, whatever is deployed. */

type Answered = Booking & { readonly id: string }

export interface BookingsOptions {
  readonly customers: number
  /** True: the replicas are killed one after another, and then the leader again. False: all at once. */
  readonly isRolling: boolean
}

export interface BookingsReport {
  readonly bookings: number
  /** The requests that had to be repeated. */
  readonly repeats: number
  /** The prices that bookings were acknowledged with. */
  readonly prices: ReadonlyArray<number>
}

/**
 * Deploys one release of examples/tickets after another, while customers book seats. After each one, every replica must
 * have each booking as it was answered. Rejects if one does not.
 */
export const runBookings = async (site: Site, options: BookingsOptions): Promise<BookingsReport> => {
  const customers = new Customers(site)
  const deploy = async (release: Release, version: number): Promise<void> => {
    await site.deployByKills(release, options.isRolling)
    await site.all(`version ${version} is active`, (health) => health.isReady && health.version === version)
    await customers.bookMore()
    await customers.check(version)
    site.say(`Each replica has the ${customers.answered.size} bookings as they were answered.`)
  }
  const sales = async (): Promise<number> => Number(/\d+/.exec(await site.rxraft('state', 'box', 'sales', '--count'))![0])
  try {
    await site.deployByKills('first', false)
    await customers.begin(options.customers)
    await customers.bookMore()
    await deploy('changed', 1)
    await deploy('first', 1)
    const sold = await sales()
    assert.ok(sold > 0, 'The new table has no rows after the way back.')
    await deploy('migrating', 2)
    await site.all('no member needs the migration', ({ formerCode }) => formerCode?.members.length === 0)
    assert.match(await site.rxraft('status'), /No member needs migrations\[2\] any more/)
    await deploy('pruned', 2)
    await customers.end()
    await deploy('bare', 2)
    assert.equal(await sales(), sold)
  } finally {
    customers.abort()
  }
  const prices = [...new Set([...customers.answered.values()].map(({ cents }) => cents))].sort()
  return { bookings: customers.answered.size, repeats: customers.repeats, prices }
}

/** The time between two bookings of a customer. The seats of a show last for some minutes then. */
const betweenMs = 1_000

/** Each customer has a show, and holds and pays one seat after another. */
class Customers {
  /** The last answer about each booking. */
  readonly answered = new Map<string, Answered>()
  repeats = 0
  private names: ReadonlyArray<string> = []
  private booking: Promise<unknown> = Promise.resolve()
  private phase: 'Booking' | 'Ending' | 'Aborted' = 'Booking'

  constructor(private readonly site: Site) {}

  async begin(count: number): Promise<void> {
    this.names = Array.from({ length: count }, (_, i) => `customer-${i + 1}`)
    for (const id of this.names) await this.site.rxraft('dispatch', 'box/opened', JSON.stringify({ id, title: id, seats: maxSeats }))
    this.booking = Promise.all(this.names.map((name) => this.book(name)))
    this.booking.catch(() => undefined) // `bookMore` and `end` report it.
  }

  /** Waits for some more bookings, unless the customers have ended. */
  async bookMore(): Promise<void> {
    const wanted = this.answered.size + this.names.length + 1
    const isEnough = (): boolean => this.phase !== 'Booking' || this.answered.size >= wanted
    await Promise.race([this.booking, until('more seats are booked', isEnough)])
  }

  /** Lets the bookings in flight end. */
  async end(): Promise<void> {
    this.phase = 'Ending'
    await this.booking
  }

  abort(): void {
    this.phase = 'Aborted'
  }

  /** A job clears `mailAt`, and version 2 adds `place`. A payment may be on its way. */
  async check(version: number): Promise<void> {
    for (const replica of this.site.replicas)
      for (const user of this.names) {
        const known = [...this.answered.values()].filter(({ owner }) => owner === user)
        const { bookings } = await this.ask<{ bookings: Answered[] }>(user, 'GET', '/bookings?limit=1000', undefined, replica)
        for (const answer of known) {
          const found = bookings.find(({ id }) => id === answer.id)
          const isPaidSince = answer.status === 'held' && found?.status === 'paid'
          const expected = { ...answer, ...(isPaidSince && paid), ...(version > 1 && { place: placeOf(answer.seat) }) }
          assert.deepEqual(lasting(found), lasting(expected), `${replica.id} has changed a booking.`)
        }
      }
  }

  private async book(user: string): Promise<void> {
    for (let seat = 1; this.phase === 'Booking'; seat++) {
      assert.ok(seat <= maxSeats, 'The deployments take so long that a show is sold out.')
      const id = randomUUID()
      const held = await this.ask<Answered>(user, 'POST', '/bookings', { id, show: user, seat })
      this.answered.set(id, held)
      const bought = await this.ask<Answered>(user, 'POST', `/bookings/${id}/pay`)
      assert.equal(bought.cents, held.cents, 'A price has changed between the hold and the payment.')
      this.answered.set(id, bought)
      await pause(betweenMs)
    }
  }

  /** Repeats a request whose replica was killed, or that got 503, as the README of the example says. */
  private async ask<T>(...request: Parameters<Site['request']>): Promise<T> {
    for (; ; this.repeats++) {
      try {
        return (await this.site.request(...request)) as T
      } catch (error) {
        if (this.phase === 'Aborted' || (error instanceof assert.AssertionError && !error.message.includes(': 503 '))) throw error
        await pause(100)
      }
    }
  }
}

const paid = { status: 'paid', expiresAt: undefined }

const lasting = (booking: object | undefined): unknown => JSON.parse(JSON.stringify({ ...booking, mailAt: undefined }))
