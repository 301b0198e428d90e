import { either } from 'fp-ts'
import { changed } from './auth/changes.js'
import { refusalFor } from './auth/rights.js'
import { editionOf } from './auth/state.js'
import { setAlarm } from './alarms.js'
import { type CompareAndSet, type Delete, isRead, type KvCommand, type KvRequest, type Range, type Txn } from './command.js'
import type { Caller } from '../service/caller.js'
import { compact } from './compaction.js'
import { crc32 } from '../../crc32.js'
import { type DivisionCommand, isOfDivision } from './division/commands.js'
import { dividing } from './division/dividing.js'
import { visibleIn } from './division/state.js'
import { changesOf, type Edit, isChange } from './edit.js'
import { checkAfter } from './keysCheck.js'
import { beginHistory, isOther } from './histories.js'
import { givingUp } from './giveUp.js'
import type { KeyChange } from './keyValue.js'
import { grantLease, noteLeases, revokingLease } from './leases.js'
import type { RevokeLease } from './leaseCommands.js'
import type { BeginLimits, SetLimits } from './limitCommands.js'
import { isAnswer, type KvResult } from './result.js'
import { commit, type Draft, fork, type KvStore, rollingBack, seal } from './store.js'
import { openRequest } from './requestCodec.js'
import { elsewhere } from './shard.js'
import type { GiveUp } from './shardCommands.js'
import { admit, expire, register, remember } from '../service/sessions.js'
import { atOnce, type TimeSliced, valuesIn } from '../../timeSlices.js'
import { comparingAndSetting, perform, performing } from './txn.js'

/** A committed log entry that holds a command. */
export interface CommandEntry {
  /** The index of the log entry. Indexes rise, with gaps for no-ops and configurations. */
  readonly index: number
  /** The bytes of `encodeRequest`. Other bytes get the answer `Malformed`. */
  readonly command: Uint8Array
}

/** The effect of one command. */
export interface KvApplied {
  readonly index: number
  readonly result: KvResult
  /** Its changes, in order. Reads, refusals and retries have none. */
  readonly events: ReadonlyArray<KeyChange>
}

/**
 * The state machine. Gives the next store, the result for the client, and the events for watchers. Deterministic and
 * pure: the old store stays valid.
 *
 * @throws when `index` is not after the store's `appliedIndex`: an entry is applied once (§5.3)
 *
 * @example
 * const bytes = encodeRequest({ caller: anonymous, command: { _tag: 'Put', key: key('a'), value: Uint8Array.of(1), prevKv: false } })
 * // result: { _tag: 'Written', revision: 2, prevKv: null }
 * const { store, result, events } = apply(emptyStore(), 1, bytes)
 */
export const apply = (store: KvStore, index: number, command: Uint8Array): KvApplied & { readonly store: KvStore } => {
  const { store: next, applied } = applyAll(store, [{ index, command }])
  return { store: next, ...applied[0]! }
}

/** Like `apply` for each entry in turn, without the stores in between. */
export const applyAll = (store: KvStore, entries: ReadonlyArray<CommandEntry>): Applied => {
  const { store: next, applied } = atOnce(applying(store, entries))
  const eventsOf = (edits: ReadonlyArray<Edit>): ReadonlyArray<KeyChange> =>
    edits.every(isChange) ? edits : [...valuesIn(changesOf(edits))]
  return { store: next, applied: applied.map(({ index, result, edits }) => ({ index, result, events: visibleIn(next, eventsOf(edits)) })) }
}

/** The store after some commands, and the effect of each. */
export interface Applied<One = KvApplied> {
  readonly store: KvStore
  readonly applied: ReadonlyArray<One>
}

/** The effect of one command, as the store holds it. */
interface Edited extends Omit<KvApplied, 'events'> {
  readonly edits: ReadonlyArray<Edit>
}

/**
 * `applyAll` in time slices, which end within a command that changes or compares many keys. The former store can be
 * read meanwhile, but nothing else may be applied to it.
 */
export function* applying(store: KvStore, entries: ReadonlyArray<CommandEntry>): TimeSliced<Applied<Edited>> {
  const draft = fork(store)
  const applied: Edited[] = []
  for (const entry of entries) {
    const admitted = admittedIn(draft, entry)
    if ('result' in admitted) applied.push({ index: entry.index, result: admitted.result, edits: [] })
    else {
      const { caller, hash, command } = admitted
      if (isOfDivision(command)) {
        applied.push({ index: entry.index, ...(yield* dividing(draft, command)) })
        continue
      }
      const result =
        elsewhere(draft.shard, admitted) ?? (isLong(command) ? yield* changingMany(draft, command) : resultOf(draft, entry.index, command))
      if (!isAnswer(result) && draft.pending.length > 0) yield* rollingBack(draft)
      applied.push({ index: entry.index, result, edits: commit(draft) })
      // A group can get keys later on. So that refusal is not remembered.
      if (caller._tag === 'Anonymous' || result._tag === 'WrongShard' || isRead(command)) continue
      remember(draft.clients, draft.limits, entry.index, caller, { hash, result })
    }
  }
  return { store: seal(draft), applied }
}

/** A command that must be executed. */
interface Admitted extends Pick<KvRequest, 'anyKey'> {
  readonly caller: Caller
  /** That of the command's bytes; 0 for an anonymous caller. */
  readonly hash: number
  readonly command: KvCommand
}

const admittedIn = (draft: Draft, { index, command: bytes }: CommandEntry): Admitted | { readonly result: KvResult } => {
  if (index <= draft.appliedIndex)
    throw new RangeError(`entry ${index} comes after entry ${draft.appliedIndex} was applied: an entry is applied once`)
  draft.appliedIndex = index

  const opened = openRequest(bytes)
  if (either.isLeft(opened)) {
    const { at, reason } = opened.left
    return { result: { _tag: 'Malformed', reason: `${reason} (at byte ${at})` } }
  }
  const { history, user, caller, command, commandBytes, anyKey } = opened.right
  if (isOther(draft, history)) return { result: { _tag: 'OtherHistory' } }
  // Before any remembered answer is given: that may hold values which this user may not read.
  const reason = refusalFor(draft, user, command)
  if (reason !== null) return { result: { _tag: 'AuthRefused', reason } }

  const admitted = (hash: number): Admitted => (anyKey === undefined ? { caller, hash, command } : { anyKey, caller, hash, command })
  if (caller._tag === 'Anonymous') return admitted(0)
  const hash = command._tag === 'Decline' ? command.hash : crc32(commandBytes)
  const known = admit(draft.clients, draft.limits, index, caller, hash)
  return known === null ? admitted(hash) : { result: known }
}

/** Commands that may read, change or compare many keys. */
type Long = Range | Delete | Txn | CompareAndSet | RevokeLease | GiveUp

const longOnes: ReadonlySet<KvCommand['_tag']> = new Set(['Range', 'Delete', 'Txn', 'CompareAndSet', 'RevokeLease', 'GiveUp'])
const isLong = (command: KvCommand): command is Long => longOnes.has(command._tag)

const changingMany = (draft: Draft, command: Long): TimeSliced<KvResult> => {
  if (command._tag === 'RevokeLease') return revokingLease(draft, command)
  if (command._tag === 'GiveUp') return givingUp(draft, command)
  return command._tag === 'CompareAndSet' ? comparingAndSetting(draft, command) : performing(draft, command)
}

const resultOf = (draft: Draft, index: number, command: Exclude<KvCommand, Long | DivisionCommand>): KvResult => {
  const { revision, clients, limits } = draft
  switch (command._tag) {
    case 'Compact':
      return compact(draft, command)
    case 'Register':
      return { _tag: 'Registered', revision, session: register(clients, limits, index), history: draft.historyId }
    case 'Expire':
      return { _tag: 'Expired', revision, ...expire(clients, command) }
    case 'BeginHistory':
      return { _tag: 'HistoryBegun', ...beginHistory(draft, command) }
    case 'SetAlarm':
      return { _tag: 'AlarmSet', revision, alarms: setAlarm(draft, command) }
    case 'CheckHashes':
    case 'ReportHash':
      draft.hashCheck = checkAfter(draft.hashCheck, index, revision, command)
      return { _tag: 'AlarmSet', revision, alarms: draft.alarms }
    case 'Decline':
      return { _tag: 'DiskAlarm', servers: command.servers }
    case 'GrantLease':
      return grantLease(draft, command)
    case 'NoteLeases':
      return noteLeases(draft, command)
    case 'ChangeAuth': {
      const auth = changed(draft.auth, limits.maxKeyBytes, command.change)
      if (typeof auth === 'string') return { _tag: 'AuthRefused', reason: auth }
      draft.auth = auth
      return { _tag: 'AuthChanged', revision, authRevision: auth.revision }
    }
    case 'TakeUsers': {
      if (editionOf(command.auth) > editionOf(draft.auth)) draft.auth = command.auth
      return { _tag: 'AuthChanged', revision, authRevision: draft.auth.revision }
    }
    case 'BeginLimits':
    case 'SetLimits':
      return setLimits(draft, command)
    case 'RenewLease':
    case 'ShowLease':
      return { _tag: 'Malformed', reason: 'only the clock of the leader answers this' }
    default:
      return perform(draft, command)
  }
}

const setLimits = (draft: Draft, { _tag, limits }: SetLimits | BeginLimits): KvResult => {
  const isAsked = _tag === 'SetLimits' ? Object.keys(limits).length > 0 : !draft.areLimitsSet
  if (isAsked) {
    draft.limits = { ...draft.limits, ...limits }
    draft.areLimitsSet = true
  }
  return { _tag: 'LimitsSet', revision: draft.revision, limits: draft.limits }
}
