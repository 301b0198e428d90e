import {
  anonymous,
  apply,
  emptyStore,
  encodeRequest,
  key,
  type KvCommand,
  type Store,
  withPrefix,
} from '../../../../../src/products/kv/index.js'
import { revision } from '../../../../../src/products/kv/ids.js'

/* The commands of a store on the disk in `npm run harness -- disk-faults state`. The first one has log index 1. */

const put = (name: string, bytes: number): KvCommand => ({
  _tag: 'Put',
  key: key(name),
  value: new Uint8Array(bytes).fill(name.length),
  prevKv: false,
})
const puts = (prefix: string, count: number): ReadonlyArray<KvCommand> => Array.from({ length: count }, (_, i) => put(`${prefix}${i}`, 300))

const script: ReadonlyArray<KvCommand> = [
  ...puts('a/', 30),
  { _tag: 'Register' },
  put('large', 20_000),
  { _tag: 'Delete', range: withPrefix(key('a/1')), prevKv: false },
  ...puts('a/', 10),
  { _tag: 'Compact', revision: revision(40) },
  ...puts('b/', 56),
]
export const commands = script.map((command) => encodeRequest({ caller: anonymous, command }))

/** The store is made durable after these commands. */
export const syncedAfter: ReadonlySet<number> = new Set([10, 32, 44, 50, 90, 100])
/** It is defragmented from the first of these commands to the second. */
export const defragmented = { from: 84, upTo: 90 }
/** It never gets the commands in between, but a portable snapshot of one, and an image of the last one. */
export const skipped = { after: 50, portable: 65, upTo: 80 }
/** The file of that image, beside the directory of the state. */
export const imageBeside = (directory: string): string => `${directory}.image`

/** The store in memory after each number of commands. */
export const stores = commands.reduce<ReadonlyArray<Store>>(
  (all, command, i) => [...all, apply(all[i]!, i + 1, command).store],
  [emptyStore()],
)
