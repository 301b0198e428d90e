import { applyPatches, enablePatches, type Patch } from 'immer'
import type { Dashboard } from '../../streams/products/kv/dashboard/state.js'
import type { ServerSentEvent } from '../../streams/base/http/sse.js'

/** The dashboard after an event of `/v1/dashboard`: the whole state, or patches for the one before. */
export const heard = (before: Dashboard | null, { event, data }: ServerSentEvent): Dashboard | null => {
  if (event === 'state') return JSON.parse(data) as Dashboard
  if (event !== 'patches' || before === null) return before
  enablePatches()
  return applyPatches(before, JSON.parse(data) as Patch[])
}
