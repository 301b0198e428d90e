import { either } from 'fp-ts'
import type { KvLimits } from '../../src/products/kv/index.js'
import { inEachGroup } from '../client/eachGroup.js'
import { execute } from '../client/execute.js'
import { wholeOption } from '../client/values.js'
import { withClient } from '../client/withClient.js'
import type { Command } from '../command.js'
import { done } from '../outcome.js'
import { count } from '../view/format.js'

const named = { storeBytes: 'maxLiveBytes', valueBytes: 'maxValueBytes', historyBytes: 'maxHistoryBytes' } as const satisfies Record<
  string,
  keyof KvLimits
>

/** `rxraft limits`. */
export const limits: Command = async (call) => {
  const wanted: Partial<Record<keyof KvLimits, number>> = {}
  for (const [option, limit] of Object.entries(named)) {
    const value = wholeOption(call, option, null, { min: 1, max: Number.MAX_SAFE_INTEGER - 1 })
    if (either.isLeft(value)) return value.left
    if (value.right !== null) wanted[limit] = value.right
  }
  return inEachGroup(call.settings, (settings) =>
    withClient(settings, async (client) => {
      const { limits } = await execute(client, { _tag: 'SetLimits', limits: wanted }, 'LimitsSet')
      const lines = Object.entries(named).map(([option, limit]) => [option, limits[limit]] as const)
      return done(Object.fromEntries(lines), lines.map(([option, value]) => `${option}\t${count(value)}\n`).join(''))
    }),
  )
}
