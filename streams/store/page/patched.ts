import { freeze, type Patch } from 'immer'
import type { State } from '../reducing.js'

type Parts = Record<string | number, unknown>

/**
 * The state after patches, as immer's `applyPatches` makes it. That one takes milliseconds to remove an item of a long
 * list, because it makes a draft of each item that moves.
 */
export const patched = (state: State, patches: ReadonlyArray<Patch>): State => {
  const root: Parts = { state }
  const copies = new Set<unknown>()
  const writable = (parent: Parts, key: string | number): Parts => {
    const part = parent[key]
    if (!Object.hasOwn(parent, key) || typeof part !== 'object' || part === null) throw new Error('A patch does not fit the state.')
    if (!copies.has(part)) copies.add((parent[key] = Array.isArray(part) ? [...(part as unknown[])] : { ...part }))
    return parent[key] as Parts
  }
  for (const patch of patches) {
    const path = ['state', ...patch.path]
    const key = path.pop()!
    const parent = path.reduce(writable, root)
    const value = freeze<unknown>(patch.value, true)
    if (Array.isArray(parent) && patch.op === 'add') parent.splice(Number(key), 0, value)
    else if (Array.isArray(parent) && patch.op === 'remove') parent.splice(Number(key), 1)
    else if (patch.op === 'remove') Reflect.deleteProperty(parent, key)
    else parent[key] = value
  }
  for (const copy of copies) Object.freeze(copy)
  return root['state'] as State
}
