import { freeze, type Patch } from 'immer'
import { type AnyTable, internals, isTable } from './tableInternals.js'
import { copyOf } from './state.js'

type Container = Record<string | number, unknown>

/**
 * The state after the patches of `patches$` or `changes`. It is immer's `applyPatches` for a state that may have
 * tables. It also removes an item of a long list without a draft of each item that moves.
 *
 * @example
 * let copy = store.getState()
 * store.patches$.subscribe(({ patches }) => (copy = applyPatches(copy, patches)))
 */
export const applyPatches = <S>(state: S, patches: ReadonlyArray<Patch>): S => {
  const root: Container = { state }
  const copies = new Set<unknown>()
  for (const patch of patches) {
    const path = ['state', ...patch.path]
    let parent = root
    let at = 0
    for (; at < path.length - 1 && !isTable(partOf(parent, path[at]!)); at++) parent = writable(parent, path[at]!, copies)
    const key = path[at]!
    if (at === path.length - 1) applyToParent(parent, key, patch)
    else parent[key] = patchTable(parent[key] as AnyTable, { ...patch, path: path.slice(at + 1) })
  }
  for (const copy of copies) Object.freeze(copy)
  return root['state'] as S
}

const partOf = (parent: Container, key: string | number): object => {
  const part = parent[key]
  if (!Object.hasOwn(parent, key) || typeof part !== 'object' || part === null) throw new Error('A patch does not fit the state.')
  return part
}

const writable = (parent: Container, key: string | number, copies: Set<unknown>): Container => {
  const part = parent[key] as Container
  if (!copies.has(part)) copies.add((parent[key] = Array.isArray(part) ? [...(part as unknown[])] : copyOf(part)))
  return parent[key] as Container
}

const applyToParent = (parent: Container, key: string | number, patch: Patch): void => {
  const value = freeze<unknown>(patch.value, true)
  if (Array.isArray(parent) && patch.op === 'add') parent.splice(Number(key), 0, value)
  else if (Array.isArray(parent) && patch.op === 'remove') parent.splice(Number(key), 1)
  else if (patch.op === 'remove') Reflect.deleteProperty(parent, key)
  // The key of a row may be `__proto__`, also where the rows are a record.
  else if (key === '__proto__') Object.defineProperty(parent, key, { value, enumerable: true, writable: true, configurable: true })
  else parent[key] = value
}

const patchTable = (table: AnyTable, { path: [key, ...path], ...patch }: Patch): AnyTable =>
  table[internals].withRow(String(key), applyPatches(table[internals].rowAt(String(key)), [{ ...patch, path }]))
