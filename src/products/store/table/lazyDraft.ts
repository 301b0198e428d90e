import type { Contents } from '../../../values/rows/contents.js'
import { partAt, type PlacedTable } from '../../../values/state.js'
import type { AnyTable } from '../../../values/tableInternals.js'
import { DraftedTable } from './draft.js'
import { inspectKey } from './reads.js'

/** What the tables of one run have in common. */
export interface DraftedSlice {
  readonly name: string
  /** False in a former format, whose reducers get the drafts themselves. */
  readonly isGuarded: boolean
  readonly draftTable: (place: PlacedTable) => DraftedTable
}

/** A table during one run of a reducer. Most runs leave most tables alone, so its draft is made at the first access. */
export class LazyDraft implements PlacedTable {
  /** What the reducer gets. Each run has its own, because a reducer may memoize by identity. */
  readonly draft: object
  opened: DraftedTable | undefined

  constructor(
    private readonly slice: DraftedSlice,
    readonly table: AnyTable,
    private readonly field?: string,
  ) {
    this.draft = slice.isGuarded ? new Proxy(this, guard) : this.open()
  }

  get path(): PlacedTable['path'] {
    return this.field === undefined ? [this.slice.name] : [this.slice.name, this.field]
  }

  get contents(): Contents {
    return DraftedTable.contentsOf(this.open())
  }

  /** The value that another slice has in the place of this table. */
  partIn(slice: unknown): unknown {
    return this.field === undefined ? slice : partAt(slice, [this.field])
  }

  open(): DraftedTable {
    return (this.opened ??= this.slice.draftTable(this))
  }

  /** `console.log` looks for this method behind the proxy. */
  get [inspectKey](): unknown {
    const inspect: unknown = Reflect.get(this.draft, inspectKey)
    return inspect
  }
}

const refuse = ({ path }: LazyDraft, advice: string): never => {
  throw new TypeError(`${path.join('.')} is a table, not a record: use ${advice}.`)
}

/** Opens the table for a read of a property, and throws if that is the key of a row. */
const openFor = (lazy: LazyDraft, key: string | symbol, advice: string): DraftedTable => {
  const table = lazy.open()
  return typeof key === 'string' && !(key in table) && table.has(key) ? refuse(lazy, advice) : table
}

/** Forwards to the draft. It throws if the table is treated as a record, which would lose the rows. */
const guard: ProxyHandler<LazyDraft> = {
  get: (lazy, key): unknown => {
    const table = openFor(lazy, key, '`get(key)`')
    const part: unknown = Reflect.get(table, key)
    return typeof part === 'function' && key !== 'constructor' ? part.bind(table) : part
  },
  has: (lazy, key) => key in openFor(lazy, key, '`has(key)`'),
  getOwnPropertyDescriptor: (lazy, key) => {
    const own = Reflect.getOwnPropertyDescriptor(openFor(lazy, key, '`has(key)`'), key)
    return own && { ...own, configurable: true }
  },
  set: (lazy) => refuse(lazy, '`set(key, row)`'),
  defineProperty: (lazy) => refuse(lazy, '`set(key, row)`'),
  deleteProperty: (lazy) => refuse(lazy, '`delete(key)`'),
  ownKeys: (lazy) => refuse(lazy, '`keys()`, `values()` or `entries()`'),
}
