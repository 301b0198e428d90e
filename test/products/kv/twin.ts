import type {
  Change,
  Compare,
  CompareAndSet,
  KeyRange,
  KeyValue,
  KvAnswer,
  KvCommand,
  KvResult,
  LeaseId,
  Range,
  Selection,
  Revision,
  Txn,
  TxnOp,
} from '../../../src/products/kv/index.js'
import { revision } from '../../../src/products/kv/index.js'
import { contains } from '../../../src/products/service/key.js'
import { isAnswer } from '../../../src/products/kv/result.js'

/**
 * The slow, obvious twin of the store: every earlier state as a sorted array, and every change. It has no tree, no
 * shortened history and no undoing.
 */
export interface Twin {
  /** `states[r]` are the keys right after revision `r`. */
  readonly states: ReadonlyArray<ReadonlyArray<KeyValue>>
  readonly changes: ReadonlyArray<Change>
  readonly compactRevision: Revision
  readonly leases: Readonly<Record<LeaseId, { readonly ttlMs: number; readonly leftMs: number | null }>>
}

export const emptyTwin: Twin = { states: [[], []], changes: [], compactRevision: revision(1), leases: {} }

const nextAfter = (r: Revision): Revision => revision(r + 1)

export const revisionOf = ({ states }: Twin): Revision => revision(states.length - 1)

interface Step {
  readonly result: KvResult
  readonly keys: ReadonlyArray<KeyValue>
  readonly events: ReadonlyArray<Change>
}

/** Applies a command. A refused command does nothing; a command that changes nothing makes no revision. */
export const twinApply = (
  twin: Twin,
  command: KvCommand,
): { readonly twin: Twin; readonly result: KvResult; readonly events: ReadonlyArray<Change> } => {
  if (command._tag === 'Compact') {
    const { compactRevision } = twin
    if (command.revision <= compactRevision) return { twin, result: { _tag: 'Compacted', compactRevision }, events: [] }
    const now = revisionOf(twin)
    if (command.revision > now) return { twin, result: { _tag: 'FutureRevision', revision: now }, events: [] }
    return { twin: { ...twin, compactRevision: command.revision }, result: { _tag: 'CompactDone', revision: now }, events: [] }
  }
  if (command._tag === 'GrantLease' || command._tag === 'RevokeLease' || command._tag === 'NoteLeases') return withLease(twin, command)
  if (!isOfKeys(command)) throw new TypeError(`the twin has no ${command._tag}`)
  const before: Step = { result: { _tag: 'KeyEmpty' }, keys: twin.states[twin.states.length - 1] ?? [], events: [] }
  const { result, keys, events } =
    command._tag === 'CompareAndSet' ? compareAndSet(twin, before, command) : perform(twin, before, before, command)
  if (!isAnswer(result) || events.length === 0) return { twin, result, events: [] }
  return { twin: { ...twin, states: [...twin.states, keys], changes: [...twin.changes, ...events] }, result, events }
}

type LeaseCommand = Extract<KvCommand, { readonly _tag: 'GrantLease' | 'RevokeLease' | 'NoteLeases' }>

const withLease = (twin: Twin, command: LeaseCommand): ReturnType<typeof twinApply> => {
  const { leases } = twin
  const now = revisionOf(twin)
  switch (command._tag) {
    case 'GrantLease': {
      const { id, ttlMs } = command
      if (/^0+$/.test(id) || ttlMs === 0) {
        const reason = 'a lease needs an id other than zero, and a time to live'
        return { twin, result: { _tag: 'Malformed', reason }, events: [] }
      }
      if (id in leases) return { twin, result: { _tag: 'LeaseExists', id }, events: [] }
      const granted = { ...twin, leases: { ...leases, [id]: { ttlMs, leftMs: null } } }
      return { twin: granted, result: { _tag: 'LeaseGranted', revision: now, id, ttlMs }, events: [] }
    }
    case 'NoteLeases': {
      const known = command.left.filter(({ id }) => id in leases)
      const noted = Object.fromEntries(known.map(({ id, leftMs }) => [id, { ttlMs: leases[id]!.ttlMs, leftMs }]))
      const result = { _tag: 'LeasesNoted', revision: now, noted: known.length } as const
      return { twin: { ...twin, leases: { ...leases, ...noted } }, result, events: [] }
    }
    case 'RevokeLease': {
      const { id } = command
      if (!(id in leases)) return { twin, result: { _tag: 'LeaseNotFound', id }, events: [] }
      const keys = twin.states[now]!
      const ended = keys.filter(({ lease }) => lease === id)
      const revision = ended.length > 0 ? nextAfter(now) : now
      const events = ended.map((prevKv): Change => ({ _tag: 'Delete', revision, key: prevKv.key, kv: null, prevKv }))
      const states = ended.length > 0 ? [...twin.states, keys.filter(({ lease }) => lease !== id)] : twin.states
      const rest = Object.fromEntries(Object.entries(leases).filter(([other]) => other !== id))
      const after = { ...twin, states, changes: [...twin.changes, ...events], leases: rest }
      return { twin: after, result: { _tag: 'LeaseRevoked', revision, deleted: ended.length }, events }
    }
  }
}

const isOfKeys = (command: KvCommand): command is TxnOp | CompareAndSet =>
  ['Get', 'Range', 'Put', 'Append', 'Delete', 'Txn', 'CompareAndSet'].includes(command._tag)

const compareAndSet = (twin: Twin, step: Step, command: Extract<KvCommand, { _tag: 'CompareAndSet' }>): Step => {
  const kv = step.keys.find(({ key }) => key === command.key) ?? null
  return (kv?.modRevision ?? 0) === command.modRevision
    ? perform(twin, step, step, { ...command, _tag: 'Put' })
    : { ...step, result: { _tag: 'Conflict', revision: revisionOf(twin), kv } }
}

/** `start` is the state before the whole transaction, `step` the state so far. */
const perform = (twin: Twin, start: Step, step: Step, op: TxnOp): Step => {
  const next = nextAfter(revisionOf(twin))
  const now = step.events.length > 0 ? next : revisionOf(twin)
  switch (op._tag) {
    case 'Get':
    case 'Range':
      return { ...step, result: read(twin, step.keys, now, op) }
    case 'Put':
    case 'Append': {
      const prevKv = step.keys.find(({ key }) => key === op.key) ?? null
      const {
        ignoreValue,
        ignoreLease,
        lease: named,
      } = op._tag === 'Put' ? op : { ignoreLease: prevKv !== null, ignoreValue: false, lease: undefined }
      if (ignoreLease !== true && named !== undefined && !(named in twin.leases))
        return { ...step, result: { _tag: 'LeaseNotFound', id: named } }
      if (prevKv === null && (ignoreValue === true || ignoreLease === true)) return { ...step, result: { _tag: 'KeyNotFound' } }
      const lease = ignoreLease === true ? prevKv?.lease : named
      const appended = op._tag === 'Append' && prevKv !== null ? Uint8Array.from([...prevKv.value, ...op.value]) : op.value
      const value = ignoreValue === true ? prevKv!.value : appended
      const kv: KeyValue = {
        key: op.key,
        value,
        createRevision: prevKv?.createRevision ?? next,
        modRevision: next,
        version: (prevKv?.version ?? 0) + 1,
        ...(lease !== undefined && { lease }),
      }
      return {
        result: { _tag: 'Written', revision: next, prevKv: op.prevKv ? prevKv : null },
        keys: [...step.keys.filter(({ key }) => key !== op.key), kv].sort((a, b) => (a.key < b.key ? -1 : 1)),
        events: [...step.events, { _tag: 'Put', revision: next, key: op.key, kv, prevKv }],
      }
    }
    case 'Delete': {
      const prevKvs = step.keys.filter(({ key }) => contains(op.range, key))
      const events = prevKvs.map((prevKv): Change => ({ _tag: 'Delete', revision: next, key: prevKv.key, kv: null, prevKv }))
      return {
        result: {
          _tag: 'Deleted',
          revision: prevKvs.length > 0 ? next : now,
          deleted: prevKvs.length,
          prevKvs: op.prevKv ? prevKvs : [],
        },
        keys: step.keys.filter(({ key }) => !contains(op.range, key)),
        events: [...step.events, ...events],
      }
    }
    case 'Txn':
      return transact(twin, start, step, op)
  }
}

const transact = (twin: Twin, start: Step, step: Step, { compares, success, failure }: Txn): Step => {
  const succeeded = compares.every((compare) => holds(start.keys, compare))
  let current = step
  const answers: KvAnswer[] = []
  for (const op of succeeded ? success : failure) {
    current = perform(twin, start, current, op)
    if (!isAnswer(current.result)) return current
    answers.push(current.result)
  }
  const now = current.events.length > 0 ? nextAfter(revisionOf(twin)) : revisionOf(twin)
  return { ...current, result: { _tag: 'TxnDone', revision: now, succeeded, answers } }
}

const read = (twin: Twin, current: ReadonlyArray<KeyValue>, now: Revision, op: Extract<TxnOp, { _tag: 'Get' | 'Range' }>): KvResult => {
  const { compactRevision } = twin
  if (op.revision !== null && op.revision < compactRevision) return { _tag: 'Compacted', compactRevision }
  if (op.revision !== null && op.revision > revisionOf(twin)) return { _tag: 'FutureRevision', revision: revisionOf(twin) }
  const keys = op.revision === null ? current : (twin.states[op.revision] ?? [])
  return op._tag === 'Get' ? { _tag: 'Got', revision: now, kv: keys.find(({ key }) => key === op.key) ?? null } : readRange(keys, now, op)
}

const readRange = (keys: ReadonlyArray<KeyValue>, now: Revision, { range, limit, keysOnly, count, select }: Range): KvResult => {
  const inRange = keys.filter(({ key }) => contains(range, key))
  const all = select === undefined ? inRange : selected(inRange, select)
  const kvs = all.slice(0, limit ?? all.length).map((kv) => (keysOnly ? { ...kv, value: new Uint8Array(0) } : kv))
  return { _tag: 'Ranged', revision: now, kvs, more: kvs.length < all.length, count: count ? inRange.length : null }
}

/** Takes the lowest or the highest one, again and again. */
const selected = (keys: ReadonlyArray<KeyValue>, select: Selection): ReadonlyArray<KeyValue> => {
  const rank = (kv: KeyValue): string | number => (select.sortBy === 'value' ? hex(kv.value) : kv[select.sortBy])
  const left = keys.filter(
    ({ modRevision, createRevision }) =>
      !(select.minModRevision !== null && modRevision < select.minModRevision) &&
      !(select.maxModRevision !== null && modRevision > select.maxModRevision) &&
      !(select.minCreateRevision !== null && createRevision < select.minCreateRevision) &&
      !(select.maxCreateRevision !== null && createRevision > select.maxCreateRevision),
  )
  const taken: KeyValue[] = []
  while (left.length > 0) {
    const next = left.find((a) => left.every((b) => (select.descending ? rank(a) >= rank(b) : rank(a) <= rank(b))))!
    left.splice(left.indexOf(next), 1)
    taken.push(next)
  }
  return taken
}

const holds = (keys: ReadonlyArray<KeyValue>, compare: Compare): boolean => {
  const range: KeyRange = compare.range
  const inRange = keys.filter(({ key }) => contains(range, key))
  if (compare._tag === 'Value') {
    const operand = hex(compare.operand)
    return inRange.length > 0 && inRange.every(({ value }) => stands(hex(value), compare.relation, operand))
  }
  if (compare._tag === 'Lease') {
    const leases: string[] = inRange.length === 0 ? [noLease] : inRange.map(({ lease = noLease }) => lease)
    return leases.every((lease) => stands(lease, compare.relation, compare.operand))
  }
  const field = { CreateRevision: 'createRevision', ModRevision: 'modRevision', Version: 'version' } as const
  const numbers: number[] = inRange.length === 0 ? [0] : inRange.map((kv) => kv[field[compare._tag]])
  return numbers.every((n) => stands(n, compare.relation, compare.operand))
}

const noLease = '0'.repeat(16)

/** Two digits a byte, so that texts compare as the bytes do. */
const hex = (bytes: Uint8Array): string => Buffer.from(bytes).toString('hex')

const stands = <A extends string | number>(a: A, relation: Compare['relation'], b: A): boolean =>
  relation === '=' ? a === b : relation === '!=' ? a !== b : relation === '<' ? a < b : a > b
