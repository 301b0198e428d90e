import { Session } from 'node:inspector/promises'

/** The number of objects of each kind, and the number of their items. So a map of texts is seen to grow too. */
type Counts = Readonly<Record<string, number>>

/** The counts as JSON. An object would be counted by the next census. */
export type Census = string

/** The inspector gets this function as a text, so it can import nothing. */
const countByKind = function (this: ReadonlyArray<object>): Census {
  const { isMap, isSet } = process.getBuiltinModule('node:util').types
  const kindOf = (value: unknown): string => {
    if (typeof value !== 'object' || value === null) return typeof value
    const prototype = (Object.getPrototypeOf(value) ?? Object.prototype) as object
    if (prototype !== Object.prototype) return String((prototype as { constructor?: { name: string } }).constructor?.name)
    const keys = Object.keys(value)
    return keys.length > 32 || keys.some((key) => /\d\d/.test(key)) ? 'record' : `{ ${keys.slice(0, 3).join(', ')} }`
  }
  const counts = new Map<string, number>()
  const add = (kind: string, count: number): unknown => counts.set(kind, (counts.get(kind) ?? 0) + count)
  for (const object of this) {
    const kind = kindOf(object)
    add(kind, 1)
    if (isMap(object) || isSet(object)) add(`items in ${kind}`, object.size)
    // Logs, their waits and histories fill such arrays up to their bounds. `harness soak` weighs them.
    else if (Array.isArray(object) && !['undefined', 'number', 'Array'].includes(kindOf(object[0])))
      add(`${kindOf(object[0])} in Array`, object.length)
    else if (kind === 'record') add('fields in record', Object.keys(object).length)
  }
  return JSON.stringify(Object.fromEntries(counts))
}

/**
 * Collects the garbage of this process, and counts what is still alive. The size of the heap would be a poorer measure,
 * because it also grows while the engine compiles.
 */
export const census = async (): Promise<Census> => {
  const session = new Session()
  session.connect()
  try {
    const { result } = await session.post('Runtime.evaluate', { expression: 'Object.prototype' })
    const { objects } = await session.post('Runtime.queryObjects', { prototypeObjectId: result.objectId! })
    const functionDeclaration = String(countByKind)
    const counted = await session.post('Runtime.callFunctionOn', { objectId: objects.objectId!, functionDeclaration })
    if (counted.exceptionDetails !== undefined) throw new Error(counted.result.description)
    return counted.result.value as Census
  } finally {
    session.disconnect()
  }
}

/** The kinds that have grown by at least this number. */
export const grownBy = (least: number, before: Census, after: Census): ReadonlyArray<string> => {
  const former = JSON.parse(before) as Counts
  return Object.entries(JSON.parse(after) as Counts).flatMap(([kind, count]) => (count - (former[kind] ?? 0) >= least ? [kind] : []))
}
