import { freeze, isDraftable } from 'immer'
import { changedItems, type ItemChanges, knownKeyChanges } from '../values/changedParts.js'
import { isRecord } from '../values/state.js'

/**
 * Freezes a state deeply. immer's own deep freeze stops at a frozen object, whose parts may still be mutable. This one
 * stops only at the parts that a frozen `previous` has too.
 */
export const freezeState = <S>(state: S, previous?: S): S => {
  const ancestors = new Set<unknown>()
  const visit = (value: unknown, former?: unknown): void => {
    if (value === former || typeof value !== 'object' || !isDraftable(value) || ancestors.has(value)) return
    ancestors.add(freeze(value))
    if (Array.isArray(value)) {
      const items: ReadonlyArray<unknown> = Array.isArray(former) ? former : []
      const changes: ItemChanges | null = items.length === 0 ? null : changedItems(value, items)
      // A queue moves all of its items by one place.
      for (const i of changes?.changed ?? value.keys()) if (value[i] !== items[i + 1]) visit(value[i], items[i])
    } else if (isRecord(value)) {
      const fields = isRecord(former) ? former : {}
      for (const key of knownKeyChanges(value, fields)?.changed ?? Object.keys(value)) visit(value[key], fields[key])
    } else (value as Partial<ReadonlySet<unknown>>).forEach?.((part) => visit(part))
    ancestors.delete(value)
  }
  visit(state, Object.isFrozen(previous) ? previous : undefined)
  return state
}
