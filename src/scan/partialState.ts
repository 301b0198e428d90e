import { changedItems, changedKeys, type ItemChanges, keysOf } from '../values/changedParts.js'
import type { State } from '../values/state.js'
import { isObjectLiteral, partAt } from '../records.js'
import type { Layout } from './layout.js'
import { mapFields } from '../pairs.js'

/*
 * A codec sees only a partial state, which lacks the rows that a command has left alone. Its output is then
 * grafted onto its output for the state before. So rxraft interprets no rule of a schema.
 *
 *   state     { n: 7, users: { ann, BEN, eve }, log: [a, b, C] }
 *   partial   { n: 7, users: { BEN },           log: [C] }
 */

type List = ReadonlyArray<unknown>

/** Chooses the output for a part that the codec has seen as a whole. */
type Choose = (former: unknown, converted: unknown) => unknown

export interface PartialState {
  readonly value: unknown
  /** The codec's output for the whole, from its output for `value`, and its former output for the whole. */
  readonly graft: (converted: unknown, former: unknown, choose?: Choose) => unknown
}

/** The partial state of `next`, which follows `previous`. */
export const partialStateOf = (layout: Layout, next: unknown, previous: unknown): PartialState => {
  const partial = cut(layout, next, previous)
  const value = partial === null ? next : partial.value
  return {
    value,
    graft: (converted, former, choose) => {
      if (next !== undefined && Object.is(next, previous)) return former
      if (Object.is(converted, value) && (partial === null || former === previous)) return next
      if (partial !== null) return Object.freeze(partial.graft(converted, former, choose))
      return choose === undefined ? converted : choose(former, converted)
    },
  }
}

/** The value with empty collections. */
export const withoutRows = (layout: Layout, value: unknown): unknown => partialStateOf(layout, value, value).value

/** The value with only the last row of each collection. */
export const withLastRows = (layout: Layout, value: unknown): unknown => {
  if (layout === null) return value
  if (Array.isArray(value) && 'rows' in layout) return value.slice(-1).map((row) => withLastRows(layout.rows, row))
  if (!isObjectLiteral(value)) return value
  if ('fields' in layout) return mapFields(value, (part, key) => withLastRows(layout.fields.get(key) ?? null, part))
  return Object.fromEntries(
    keysOf(value)
      .slice(-1)
      .map((key) => [key, withLastRows(layout.rows, value[key])]),
  )
}

/** Null if the codec must see the part as a whole. */
const cut = (layout: Layout, next: unknown, previous: unknown): PartialState | null => {
  if (layout === null) return null
  if (isObjectLiteral(next) && isObjectLiteral(previous))
    return 'fields' in layout ? ofFields(layout.fields, next, previous) : ofRecord(layout.rows, next, previous)
  if (!('rows' in layout) || !Array.isArray(next) || !Array.isArray(previous)) return null
  const changes = next === previous ? { tailAt: 0, changed: [] } : isOrdinary(next) ? changedItems(next, previous) : null
  return changes && ofList(layout.rows, next, previous, changes)
}

/** The codec must see a list with holes, with names or of another class, so that its command fails. */
const isOrdinary = (list: List): boolean => Object.values(list).length === list.length && list.constructor.name === 'Array'

const ofFields = (layouts: ReadonlyMap<string, Layout>, next: State, previous: State): PartialState => {
  const parts = new Map(Object.keys(next).map((key) => [key, partialStateOf(layouts.get(key) ?? null, next[key], partAt(previous, key))]))
  const added = partialStateOf(null, undefined, undefined)
  return {
    value: mapFields(next, (_, key) => parts.get(key)!.value),
    graft: (converted, former, choose) =>
      mapFields(converted as State, (part, key) => (parts.get(key) ?? added).graft(part, partAt(former, key), choose)),
  }
}

const ofRecord = (layout: Layout, next: State, previous: State): PartialState => {
  const changed = next === previous ? [] : changedKeys(next, previous).changed
  const parts = new Map(changed.map((key) => [key, partialStateOf(layout, next[key], partAt(previous, key))]))
  return {
    value: Object.fromEntries([...parts].map(([key, { value }]) => [key, value])),
    graft: (converted, former, choose) => {
      // Without a prototype, `__proto__` is a key like any other.
      const rows = Object.create(null) as Record<string, unknown>
      for (const key of keysOf(next)) {
        const part = parts.get(key)
        const source = (part === undefined ? former : converted) as State
        if (Object.hasOwn(source, key)) rows[key] = part === undefined ? source[key] : part.graft(source[key], partAt(former, key), choose)
      }
      return Object.setPrototypeOf(rows, Object.prototype) as State
    },
  }
}

const ofList = (layout: Layout, next: List, previous: List, { tailAt, changed }: ItemChanges): PartialState => {
  const formerTailAt = previous.length - (next.length - tailAt)
  /** The former index of each object that has left its place. It may only have moved. */
  const displaced = new Map<unknown, number>()
  for (const at of changed) displaced.set(previous[at], at)
  for (let at = tailAt; at < formerTailAt; at++) displaced.set(previous[at], at)
  const hasMoved = (at: number): boolean => typeof next[at] === 'object' && displaced.has(next[at])
  const parts = changed.filter((at) => !hasMoved(at)).map((at) => partialStateOf(layout, next[at], previous[at]))
  return {
    value: parts.map(({ value }) => value),
    graft: (converted, formerList, choose) => {
      const former = [...(formerList as List)]
      const rows = former.slice(0, tailAt)
      let i = 0
      for (const at of changed)
        rows[at] = hasMoved(at) ? former[displaced.get(next[at])!] : parts[i]!.graft((converted as List)[i++], former[at], choose)
      return rows.concat(former.slice(formerTailAt))
    },
  }
}
