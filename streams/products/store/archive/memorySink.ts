import type { ArchiveSink } from './sink.js'

/** A sink for tests and simulations, which keeps its objects in the given map. */
export const memorySink = (objects = new Map<string, Uint8Array>()): ArchiveSink => ({
  put: (name, bytes) => Promise.resolve(void objects.set(name, bytes)),
  get: (name) => {
    const bytes = objects.get(name)
    return bytes === undefined ? Promise.reject(new Error(`${name} does not exist`)) : Promise.resolve(bytes)
  },
  list: (prefix, after) =>
    Promise.resolve(
      [...objects].filter(([name]) => name.startsWith(prefix) && name > after).map(([name, { length }]) => ({ name, bytes: length })),
    ),
  delete: (name) => Promise.resolve(void objects.delete(name)),
})
