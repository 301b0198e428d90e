import { isDeepStrictEqual } from 'node:util'
import { either } from 'fp-ts'
import { apply } from '../../../src/products/kv/apply.js'
import { anonymous, type KvCommand } from '../../../src/products/kv/command.js'
import type { Caller } from '../../../src/products/service/caller.js'
import type { DivisionCommand } from '../../../src/products/kv/division/commands.js'
import { firstPosition, nextPiece } from '../../../src/products/kv/division/nextPiece.js'
import { commandsOf, encodePiece } from '../../../src/products/kv/division/piece.js'
import { switchedAt } from '../../../src/products/kv/division/state.js'
import { endHistory } from '../../../src/products/kv/histories.js'
import { historyId, leaseId, revision } from '../../../src/products/kv/ids.js'
import { everything, key, single, withPrefix } from '../../../src/products/service/key.js'
import type { KeyValue } from '../../../src/products/kv/keyValue.js'
import { eventsSince, range } from '../../../src/products/kv/query.js'
import { encodeRequest } from '../../../src/products/kv/requestCodec.js'
import type { KvResult } from '../../../src/products/kv/result.js'
import { imagePieces } from '../../../src/products/kv/packed/imageWriting.js'
import { decodeSnapshot, digest, encodeSnapshot, snapshotErrorMessage } from '../../../src/products/kv/snapshot.js'
import { emptyStore, type KvStore } from '../../../src/products/kv/store.js'
import { atOnce } from '../../../src/timeSlices.js'
import { seededRandom } from '../../virtualTime.js'

/*
 * The two logs of a division, without servers. Clients write between all steps. Commands are lost, come twice, and come
 * late from former leaders. A store is replaced by its snapshot now and then.
 */

export const checks = ['once', 'keys', 'leases', 'watch', 'retry', 'hold', 'backup', 'snapshot', 'end'] as const
type Say = (check: (typeof checks)[number], why: string) => void

const prefix = key('b\u00c3\u00bcro/')
const part = { prefix, group: 2 }
const inside = withPrefix(prefix)
const leases = ['1', '2', '3'].map((n) => leaseId(n.padStart(16, '0')))

/** A store with its log. */
export interface Log {
  readonly store: () => KvStore
  readonly execute: (command: KvCommand, caller?: Caller) => Promise<KvResult>
  /** Goes on from a snapshot, or from what is stored. */
  readonly restart: () => Promise<void>
}

export const limits = { maxHistoryRevisions: 40 }

const logInMemory = (say: Say): Log => {
  let store = emptyStore(limits)
  let restarts = 0
  return {
    store: () => store,
    execute: (command, caller = anonymous) => {
      const applied = apply(store, store.appliedIndex + 1, encodeRequest({ caller, command }))
      store = applied.store
      return Promise.resolve(applied.result)
    },
    restart: () => {
      const read = decodeSnapshot(restarts++ % 2 === 0 ? encodeSnapshot(store) : Buffer.concat([...imagePieces(store)]), limits)
      if (either.isLeft(read)) say('snapshot', snapshotErrorMessage(read.left))
      else if (digest(read.right) !== digest(store)) say('snapshot', 'a snapshot gives another store')
      else store = read.right
      return Promise.resolve()
    },
  }
}

const kvsIn = (store: KvStore, keys = inside): ReadonlyArray<KeyValue> => either.getOrElseW(() => ({ kvs: [] }))(range(store, keys)).kvs

/** Buffers and arrays of bytes count as equal. */
const isSame = (a: unknown, b: unknown): boolean => {
  const plain = (value: unknown): unknown =>
    JSON.parse(JSON.stringify(value, (_, one: unknown) => (one instanceof Uint8Array ? [...one].join() : one)))
  return isDeepStrictEqual(plain(a), plain(b))
}

const eventsIn = (store: KvStore, from: number) => either.match(() => null, Array.from)(eventsSince(store, revision(from), inside))

const clientCommand = (random: () => number, store: KvStore): KvCommand => {
  const below = (n: number): number => Math.floor(random() * n)
  const name = key(`${['a/', prefix, prefix, prefix, 'c/'][below(5)]}${below(40)}`)
  const [value, id] = [new Uint8Array(random() < 0.05 ? 1_500 : below(20)).fill(below(256)), leases[below(3)]!]
  const put = { _tag: 'Put', key: name, value, prevKv: true } as const
  const commands: ReadonlyArray<KvCommand> = [
    ...[put, put, put, put, { ...put, lease: id }, { ...put, lease: id }],
    { ...put, _tag: 'Append' },
    { _tag: 'Delete', range: random() < 0.9 ? single(name) : withPrefix(name), prevKv: false },
    { _tag: 'Txn', compares: [], success: [put, { ...put, key: key(`${name}0`) }], failure: [] },
    random() < 0.7 ? { _tag: 'GrantLease', id, ttlMs: 1_000 + below(1_000) } : { _tag: 'RevokeLease', id },
    random() < 0.8 ? put : { _tag: 'Compact', revision: store.revision },
  ]
  return commands[below(commands.length)]!
}

/** Runs one attempt to its end, and says what is wrong. One in five is called off, at any moment. */
export const runDivision = async (seed: number, say: Say, [old, next] = [logInMemory(say), logInMemory(say)]): Promise<string> => {
  const random = seededRandom(seed + 1)
  const answered: [Caller, KvCommand, KvResult][] = []
  const write = async (): Promise<void> => {
    const [command, caller] = [clientCommand(random, old.store()), { _tag: 'Once', idempotencyKey: key(`${answered.length}`) } as const]
    const isNamed = random() < 0.3 && command._tag === 'Append'
    const result = await old.execute(command, isNamed ? caller : anonymous)
    if (isNamed && result._tag === 'Written' && command.key.startsWith(prefix)) answered.push([caller, command, result])
  }
  await old.execute({ _tag: 'BeginHistory', id: historyId('9f86d081884c7d65'), anew: false })
  // Some stores have many keys in few revisions.
  const puts = Array.from(
    { length: 40 },
    (_, i) => ({ _tag: 'Put', key: key(prefix + i), value: new Uint8Array(200), prevKv: false }) as const,
  )
  if (seed % 3 === 0) await old.execute({ _tag: 'Txn', compares: [], success: puts, failure: [] })
  else for (let i = 0; i < 150; i++) await write()

  const sent: DivisionCommand[] = []
  const give = async (command: DivisionCommand): Promise<void> => {
    sent.push(command)
    if (random() < 0.9) await (command._tag === 'TakeCopy' ? next : old).execute(command)
  }
  const step = async (): Promise<void> => {
    const { outgoing, calledOff } = old.store().divisions
    const position = next.store().divisions.incoming?.position
    if (outgoing === null || calledOff.length > 0) return give({ _tag: 'StartDivision', ...part, pieceBytes: 1_024, holdBytes: 1 << 20 })
    if (next.store().historyId !== null) return give({ _tag: 'DeleteCopy', ...part })
    if (outgoing._tag === 'Deleting') return
    const from = outgoing._tag === 'Copying' ? (position ?? firstPosition(outgoing)) : null
    const piece = outgoing._tag === 'Copying' ? encodePiece(atOnce(nextPiece(old.store(), outgoing, from!))) : outgoing.rest
    if (from !== null && random() < 0.15) await give({ _tag: 'SwitchDivision', ...part, position: from })
    for (const command of commandsOf(part, piece, 700)) await give(command)
  }

  let atSwitch: ReadonlyArray<KeyValue> | null = null
  let [copiedAt, hasBegun] = [0, false]
  /** The events of the prefix, as a watch of the old group has seen them. */
  const seen: unknown[] = []
  let seenTo = 0
  const look = (): void => {
    const [a, b] = [old.store(), next.store()]
    const { outgoing, calledOff } = a.divisions
    if (outgoing?._tag === 'Copying') {
      copiedAt = outgoing.revision
      atSwitch = kvsIn(a)
      if (a.compactRevision > copiedAt) say('hold', `revision ${copiedAt} of the copy was compacted`)
    }
    if (copiedAt > 0 && a.revision > seenTo) seen.push(...(eventsIn(a, Math.max(copiedAt, seenTo + 1)) ?? []))
    seenTo = a.revision
    const isSwitched = a.shard.given.length > 0
    if (b.historyId !== null && !isSwitched) say('once', 'both groups serve the keys')
    if (isSwitched && calledOff.length > 0) say('once', 'an attempt was switched and called off')
    if (isSwitched && kvsIn(a, everything).some((kv) => kv.key.startsWith(prefix)))
      say('once', 'the old group shows a key after the switch')
    if (isSwitched && kvsIn(endHistory(a)).length > 0) say('backup', 'a backup of the old group has keys of the new one')
    if (b.historyId === null || hasBegun) return
    hasBegun = true
    if (!isSame(kvsIn(b, everything), atSwitch)) say('keys', 'the new group has other keys than the old one had at the switch')
    if (b.revision !== switchedAt(a, 2)) say('keys', `the new group begins at ${b.revision}, and the switch was at ${switchedAt(a, 2)}`)
    const named = [...new Set(atSwitch!.flatMap(({ lease }) => lease ?? []))].sort()
    if (
      !isSame(
        [...b.leases.leases.copy().entries()].map(([id]) => id),
        named,
      )
    )
      say('leases', 'the new group has other leases than its keys name')
  }

  const callsOffAt = seed % 5 === 4 ? Math.floor(random() * 60) : -1
  for (let round = 0; round < 600 && (old.store().divisions.outgoing !== null || (!hasBegun && round < 200)); round++) {
    const dice = random()
    if (round === callsOffAt) await give({ _tag: 'CallOffDivision', ...part, reason: 'Asked' })
    else if (dice < 0.45) await write()
    else if (dice < 0.8) await step()
    else if (dice < 0.93 && sent.length > 0) await give(sent.at(-1 - Math.floor(random() ** 3 * sent.length))!)
    else await (random() < 0.5 ? old : next).restart()
    look()
  }

  const [a, b] = [old.store(), next.store()]
  if (a.divisions.outgoing !== null) say('end', `the division is still ${a.divisions.outgoing._tag}`)
  if (!hasBegun) return a.divisions.calledOff.length > 0 ? 'CalledOff' : (say('end', 'the new group never began'), 'Stuck')
  if (a.keys.forRange(inside.start, inside.end!, false) > 0) say('end', 'the old group still has keys')
  const kept = seen.filter((event) => (event as { revision: number }).revision >= b.compactRevision)
  if (!isSame(eventsIn(b, b.compactRevision), kept)) say('watch', 'a watch sees other events in the two groups')
  for (const [caller, command, result] of answered)
    if (!isSame(await next.execute(command, caller), result)) say('retry', 'the new group applies a retry again')
  return 'Switched'
}
