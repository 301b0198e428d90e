import { runDivide, victims } from '../../../products/kv/shards/division.js'
import type { Scenario } from './scenario.js'

/** Five machines divide a group while clients work, and some crash at each step. */
export const dividing: Scenario = {
  name: 'dividing',
  checks: ['divided'],
  run: (seed) =>
    runDivide(seed + 1, victims[1 + ((seed + 1) % 3)]!)
      .wrong.slice(0, 1)
      .map((why) => ({ check: 'divided', why })),
}
