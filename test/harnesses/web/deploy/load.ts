import assert from 'node:assert/strict'
import { randomUUID } from 'node:crypto'
import { setTimeout as pause } from 'node:timers/promises'
import { say, type Site } from './site.js'

export const customers = 4

/** Customers who hold a seat, find their booking, and cancel it. The function that it returns ends them. */
export const load = (site: Site, show: string) => {
  const tally = { requests: 0, failures: 0, longestMs: { reads: 0, writes: 0 } }
  const stopping = new AbortController()
  const request: Site['request'] = async (...args) => {
    const [begunAt, kind] = [Date.now(), args[1] === 'GET' ? 'reads' : 'writes'] as const
    tally.requests++
    const answer = await site.request(...args)
    tally.longestMs[kind] = Math.max(tally.longestMs[kind], Date.now() - begunAt)
    return answer
  }
  const repeat = async (visit: () => Promise<unknown>): Promise<void> => {
    while (!stopping.signal.aborted) {
      await visit().catch((error: unknown) => {
        tally.failures++
        say(`FAILED: ${String(error)}`)
      })
      await pause(200)
    }
  }
  const customer = (seat: number): Promise<void> => {
    const [user, id] = [`customer-${seat}`, randomUUID()]
    return repeat(async () => {
      await request(user, 'POST', '/bookings', { id, show, seat })
      assert.ok(JSON.stringify(await request(user, 'GET', '/bookings')).includes(id), `${user} does not find a booking.`)
      await request(user, 'DELETE', `/bookings/${id}`)
    })
  }
  const running = [repeat(() => request('guest-1', 'GET', '/bookings')), ...Array.from({ length: customers }, (_, i) => customer(i + 1))]
  return async (): Promise<typeof tally> => {
    stopping.abort()
    await Promise.all(running)
    return tally
  }
}
