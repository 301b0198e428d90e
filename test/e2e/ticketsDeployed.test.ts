import { afterAll, expect, it } from '@jest/globals'
import { runBookings } from '../harnesses/web/deploy/bookings.js'
import { Site } from '../harnesses/web/deploy/site.js'
import { freePortBase } from './processes.js'

/* The short variant of `npm run harness -- deploy --kills`. */

const site = new Site((await freePortBase()) + 1, () => undefined)
afterAll(() => site.remove())

it('each booking stays as it was answered, through other prices, the way back, a migration, its deletion, and no reducer at all', async () => {
  const { prices } = await runBookings(site, { customers: 2, isRolling: false })
  expect([prices.includes(4_500), prices.includes(6_000) || prices.includes(2_500)]).toEqual([true, true])
}, 300_000)
