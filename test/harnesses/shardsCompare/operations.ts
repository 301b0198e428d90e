/* The random operations of the comparison. They name no revision, since each group has its own. */

/** The prefixes that become shards, the outer ones first. */
export const shardPrefixes = ['/b/', '/用户/', '/b/x/']
const folders = ['/a/', '/b/', '/b/x/', '/c/', '/用户/']
const prefixes = ['/', '/b', ...folders]
const leases = ['00000000000000a1', '00000000000000a2', '00000000000000a3']

export interface Selecting {
  readonly limit: number
  readonly sortBy: 'key' | 'version' | 'value'
  readonly descending: boolean
  readonly keysOnly: boolean
}

export type Operation =
  | { readonly _tag: 'Put'; readonly key: string; readonly text: string; readonly lease?: string }
  | { readonly _tag: 'Append'; readonly key: string; readonly text: string }
  | { readonly _tag: 'Get'; readonly key: string }
  | { readonly _tag: 'Range'; readonly prefix: string; readonly select: Selecting }
  | { readonly _tag: 'Count' | 'Scan'; readonly prefix: string }
  /** `keys` are the keys and prefixes in it. */
  | { readonly _tag: 'Txn'; readonly json: string; readonly keys: ReadonlyArray<string>; readonly prefix?: string }
  | { readonly _tag: 'Grant' | 'Renew' | 'Show' | 'Revoke'; readonly lease: string }
  /** Takes a lock and gives it up. */
  | { readonly _tag: 'Lock'; readonly name: string }

export const picker =
  (random: () => number) =>
  <T>(all: ReadonlyArray<T>): T =>
    all[Math.floor(random() * all.length)]!

export const operationOf = (random: () => number): Operation => {
  const pick = picker(random)
  const folder = pick(folders)
  const keyIn = (at: string): string => `${at}${pick(['1', '2', '3', 'ü'])}`
  const [key, text, prefix, lease] = [keyIn(folder), `${Math.floor(random() * 100)}`, pick(prefixes), pick(leases)]
  const other = keyIn(random() < 0.7 ? folder : pick(folders))
  const txn = (json: unknown, keys: ReadonlyArray<string>): Operation & { _tag: 'Txn' } => ({
    _tag: 'Txn',
    json: JSON.stringify(json),
    keys,
  })
  const select: Selecting = {
    limit: pick([1, 3, 7, 100]),
    sortBy: pick(['key', 'key', 'version', 'value'] as const),
    descending: random() < 0.3,
    keysOnly: random() < 0.3,
  }
  const weighted: ReadonlyArray<readonly [number, Operation]> = [
    [12, { _tag: 'Put', key, text }],
    [10, { _tag: 'Put', key, text, lease }],
    [12, { _tag: 'Append', key, text }],
    [6, { _tag: 'Get', key }],
    [12, { _tag: 'Range', prefix, select }],
    [4, { _tag: 'Count', prefix }],
    [4, { _tag: 'Scan', prefix }],
    [
      8,
      txn({ if: [{ key, exists: true }], then: [{ type: 'append', key: other, text }], else: [{ type: 'put', key, text }] }, [key, other]),
    ],
    [3, txn({ then: [{ type: 'delete', key }] }, [key])],
    [1, { ...txn({ then: [{ type: 'deleteRange', prefix }] }, [prefix]), prefix }],
    [5, { _tag: 'Grant', lease }],
    [2, { _tag: 'Renew', lease }],
    [4, { _tag: 'Show', lease }],
    [2, { _tag: 'Revoke', lease }],
    [1, { _tag: 'Lock', name: `${folder}lock` }],
  ]
  return pick(weighted.flatMap(([weight, operation]) => Array<Operation>(weight).fill(operation)))
}

/** True if a transaction has keys of several groups, where these prefixes are shards. */
export const crossesShards = (operation: Operation, shards: ReadonlyArray<string>): boolean => {
  if (operation._tag !== 'Txn') return false
  const { keys, prefix } = operation
  const holders = keys.map((key) => shards.filter((shard) => key.startsWith(shard)).join())
  return new Set(holders).size > 1 || (prefix !== undefined && shards.some((shard) => shard !== prefix && shard.startsWith(prefix)))
}
