import { freeze, isDraftable } from 'immer'
import { isPlainRecord, partAt } from './fields.js'

/**
 * Freezes a state deeply. immer's own deep freeze stops at a frozen object, whose parts may still be mutable. That is
 * good enough only for the parts that `previous` has too.
 */
export const freezeState = <S>(state: S, previous?: S): S => {
  const ancestors: unknown[] = []
  const visit = (value: unknown, former: unknown): void => {
    if (value === former) return void freeze(value, true)
    if (!isDraftable(value) || ancestors.includes(value)) return
    ancestors.push(freeze(value))
    const visitPart = (part: unknown, key: unknown): void => {
      if (typeof part === 'object') visit(part, typeof key === 'string' || typeof key === 'number' ? partAt(former, key) : undefined)
    }
    if (isPlainRecord(value)) for (const key of Object.keys(value)) visitPart(value[key], key)
    else (value as Partial<ReadonlyMap<unknown, unknown>>).forEach?.(visitPart)
    ancestors.pop()
  }
  visit(state, previous)
  return state
}
