/** The draft of a table as a reducer gets it: it throws if it is treated as a record, which would lose the rows. */
export const refuseRecordAccess = <T extends { has(key: string): boolean }>(table: T, path: string): T => {
  const refuse = (advice: string): never => {
    throw new TypeError(`${path} is a table, not a record: use ${advice}.`)
  }
  const isRow = (key: string | symbol): boolean => typeof key === 'string' && !(key in table) && table.has(key)
  return new Proxy(table, {
    get: (_, key) => {
      const part: unknown = isRow(key) ? refuse('`get(key)`') : Reflect.get(table, key)
      return typeof part === 'function' && key !== 'constructor' ? (part.bind(table) as unknown) : part
    },
    has: (_, key) => (isRow(key) ? refuse('`has(key)`') : key in table),
    getOwnPropertyDescriptor: (_, key) => (isRow(key) ? refuse('`has(key)`') : Reflect.getOwnPropertyDescriptor(table, key)),
    set: () => refuse('`set(key, row)`'),
    defineProperty: () => refuse('`set(key, row)`'),
    deleteProperty: () => refuse('`delete(key)`'),
    ownKeys: () => refuse('`keys()`, `values()` or `entries()`'),
  })
}
