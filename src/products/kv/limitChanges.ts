import type { BeginLimits, SetLimits } from './limitCommands.js'
import type { KvResult } from './result.js'
import type { Draft } from './store.js'

export const setLimits = (draft: Draft, { _tag, limits }: SetLimits | BeginLimits): KvResult => {
  const isAsked = _tag === 'SetLimits' ? Object.keys(limits).length > 0 : !draft.areLimitsSet
  if (isAsked) {
    draft.limits = { ...draft.limits, ...limits }
    draft.areLimitsSet = true
  }
  return { _tag: 'LimitsSet', revision: draft.revision, limits: draft.limits }
}
