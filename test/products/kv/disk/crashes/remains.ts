import type { FileCall } from './traced.js'

const pageBytes = 4_096

/** A part of a write, within one page. */
interface Part {
  readonly at: number
  readonly bytes: Buffer
  /** `lost`: its sync has failed. Linux then takes the page for written, so no later sync saves it. */
  fate: 'open' | 'durable' | 'lost'
}

type Names = ReadonlyMap<string, Part[]>

/**
 * The files that remain after these calls. `keeps` decides for each page that was not synced, and for each change of a
 * name since the directory was synced.
 */
export const remains = (calls: ReadonlyArray<FileCall>, keeps: () => boolean): ReadonlyMap<string, Buffer> => {
  const names = new Map<string, Part[]>()
  let synced: Names = new Map()
  let changes: ((kept: Map<string, Part[]>) => void)[] = []
  const change = (from: string | null, to: string | null): void => {
    const file = from === null ? [] : names.get(from)!
    const act = (all: Map<string, Part[]>): void => {
      if (from !== null) all.delete(from)
      if (to !== null) all.set(to, file)
    }
    act(names)
    changes.push(act)
  }
  for (const call of calls) {
    if (call._tag === 'Create' && !names.has(call.name)) change(null, call.name)
    if (call._tag === 'Remove') change(call.name, null)
    if (call._tag === 'Rename') change(call.name, call.to)
    if (call._tag === 'Write') names.get(call.name)?.push(...partsOf(call))
    if (call._tag !== 'Sync') continue
    if (call.name === null && !call.hasFailed) [synced, changes] = [new Map(names), []]
    for (const part of names.get(call.name ?? '') ?? []) if (part.fate === 'open') part.fate = call.hasFailed ? 'lost' : 'durable'
  }
  const kept = new Map(synced)
  for (const act of changes) if (keeps()) act(kept)
  return new Map(Array.from(kept, ([name, parts]) => [name, bytesOf(parts.filter(({ fate }) => fate === 'durable' || keeps()))]))
}

const partsOf = ({ at, bytes, isDurable }: Extract<FileCall, { readonly _tag: 'Write' }>): ReadonlyArray<Part> => {
  const parts: Part[] = []
  for (let from = 0, to: number; from < bytes.length; from = to) {
    to = from + pageBytes - ((at + from) % pageBytes)
    parts.push({ at: at + from, bytes: bytes.subarray(from, to), fate: isDurable ? 'durable' : 'open' })
  }
  return parts
}

const bytesOf = (parts: ReadonlyArray<Part>): Buffer => {
  const file = Buffer.alloc(Math.max(0, ...parts.map(({ at, bytes }) => at + bytes.length)))
  for (const { at, bytes } of parts) file.set(bytes, at)
  return file
}
