/* The reference: a program on plain objects and a `Map`. */

type Row = Record<string, unknown>

/** How a command has ended, and the slice after it. */
export interface End {
  readonly _tag: string
  readonly value: unknown
  readonly state: unknown
}

const isObject = (value: unknown): value is Row => typeof value === 'object' && value !== null

/** A deep copy with sorted keys, in which no object stands twice. */
export const copy = <T>(value: T): T => {
  if (!isObject(value)) return value
  if (ArrayBuffer.isView(value)) return Uint8Array.from(value as unknown as Uint8Array) as T
  if (Array.isArray(value)) return Array.from(value, copy) as T
  const entries =
    Symbol.iterator in value ? [...(value as Iterable<[string, unknown]>)] : Object.entries(value).filter(([, part]) => part !== undefined)
  return Object.fromEntries(entries.sort(byKey).map(([key, part]) => [key, copy(part)])) as T
}

const byKey = ([a]: [string, unknown], [b]: [string, unknown]) => (a < b ? -1 : 1)

export const newRow = () => ({ n: 0, tags: [] as string[], inner: { n: 0 }, bits: new Uint8Array(1) })
export const newSlice = () => ({ rows: { old: newRow() }, sum: 0, kept: [] as unknown[], owner: { n: 0 } })
export const newPayload = () => ({ row: newRow(), other: newRow() })
export const newConstants = () => ({ EMPTY: newRow(), FROZEN: Object.freeze(newRow()) })

/** Makes a recipe of statements. `scope` is what its module has. */
export const compile = (statements: ReadonlyArray<string>, scope: object): ((draft: unknown, payload: unknown) => unknown) => {
  const names = { ...scope, copy, newRow }
  const source = `'use strict'; return (draft, payload) => {
    const { rows } = draft, seen = [], see = (value) => seen.push(copy(value));
    let x = newRow(), y = newRow(), list = [];
    ${statements.join(';\n')}
  }`
  // oxlint-disable-next-line typescript/no-implied-eval -- the programs are source text
  const load = new Function(...Object.keys(names), source) as (...values: unknown[]) => ReturnType<typeof compile>
  return load(...Object.values(names))
}

const tableOn = (map: Map<string, Row>, templates: ReadonlySet<unknown>) => {
  const sorted = () => [...map].sort(byKey)
  return {
    get size() {
      return map.size
    },
    has: (key: string) => map.has(key),
    get: (key: string) => map.get(key),
    delete: (key: string) => map.delete(key),
    set: (key: string, given: Row) => {
      const row = templates.has(given) ? copy(given) : given
      for (const [field, part] of Object.entries(row)) if (templates.has(part)) row[field] = copy(part)
      map.set(key, row)
    },
    values: () => new Map(sorted()).values(),
    by: (field: string, value: unknown) => new Map(sorted().filter(([, row]) => [row[field]].flat().includes(value))),
    [Symbol.iterator]: () => map.entries(),
  }
}

export const runModel = (program: ReadonlyArray<ReadonlyArray<string>>): ReadonlyArray<End> => {
  const constants = newConstants()
  const templates = new Set<unknown>(Object.values(constants).flatMap((row) => [row, row.tags, row.inner, row.bits]))
  let state = newSlice()
  return program.map((statements) => {
    const draft = { ...copy(state), rows: tableOn(new Map(Object.entries(copy(state.rows))), templates) }
    const recipe = compile(statements, {
      ...constants,
      shared: (value: unknown) => (templates.add(value), value),
      answer: (value: unknown, next: unknown = draft) => ({ _tag: 'Reduced', value, state: (state = copy(next) as typeof state) }),
      decline: (value: unknown) => ({ _tag: 'Declined', value, state }),
    })
    try {
      return recipe(draft, newPayload()) as End
    } catch (error) {
      return { _tag: 'Threw', value: (error as Error).message, state }
    }
  })
}
