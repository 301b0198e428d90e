import { either } from 'fp-ts'
import { concatBytes } from '../../../bytes.js'
import { usesPerIndex } from '../codec.js'
import type { Edit } from '../edit.js'
import { leapTo } from '../histories.js'
import { type HistoryId, type LeaseId, nextRevision, revision } from '../ids.js'
import type { KeyChange } from '../keyValue.js'
import { hasKeys } from '../leaseTable.js'
import { remember } from '../../service/sessions.js'
import { addRevision, change, commit, type Draft, pausing } from '../store.js'
import type { TimeSliced } from '../../../timeSlices.js'
import { pairsPerTimeSlice } from '../tree.js'
import { deleteOf, putOf } from '../write.js'
import type { TakeCopy } from './commands.js'
import { type CopiedWrite, decodePiece, maxRevisions, type Piece } from './piece.js'
import type { Incoming, Position } from './state.js'

/*
 * A division in the log of the new group. The store has no history id until the last piece, so it answers no client.
 *
 * The keys of the copy keep their revisions, and arrive in low revisions of this store that are compacted at once. Then
 * the store leaps to the revision of the copy. From there on it repeats each revision of the old group.
 */

/** Executes a command, and gives the edits of all revisions that it makes. Null if it is refused. */
export function* taking(draft: Draft, command: TakeCopy): TimeSliced<ReadonlyArray<Edit> | null> {
  const { prefix, group, hash, offset, bytes, isLast } = command
  const isEmpty = draft.historyId === null && draft.revision === 1
  const incoming = draft.divisions.incoming ?? (isEmpty ? { prefix, group, position: null, chunks: [], hash } : null)
  if (incoming?.group !== group) return null
  const before = offset > 0 && incoming.hash === hash ? incoming.chunks : []
  if (offset !== lengthOf(before)) return null
  const chunks = [...before, bytes]
  if (!isLast) {
    note(draft, { ...incoming, chunks, hash })
    return []
  }
  const decoded = decodePiece(concatBytes(chunks))
  if (either.isLeft(decoded)) return null
  const piece = decoded.right
  if (!(piece.from.nextKey === null ? fitsChanges : fitsKeys)(draft, incoming, piece)) return null
  if (piece.limits !== null) [draft.limits, draft.areLimitsSet] = [piece.limits, true]
  const leases = new Leases(draft, piece)
  const edits = piece.from.nextKey === null ? yield* following(draft, piece, leases) : takeKeys(draft, piece, leases)
  const position = { ...piece.to, usedAt: takeAnswers(draft, incoming.position, piece) }
  if (piece.history === null) note(draft, { ...incoming, position, chunks: [] })
  else begin(draft, incoming, piece.history)
  return edits
}

const begin = (draft: Draft, { prefix }: Incoming, history: HistoryId): void => {
  draft.historyId = history
  draft.shard = { prefix, given: [] }
  draft.divisions = { ...draft.divisions, incoming: null, firstAfterEmpty: draft.liveBytes === 0 ? nextRevision(draft.revision) : null }
}

const note = (draft: Draft, incoming: Incoming): void => {
  draft.divisions = { ...draft.divisions, incoming }
}

const lengthOf = (chunks: ReadonlyArray<Uint8Array>): number => chunks.reduce((sum, { length }) => sum + length, 0)

const fitsKeys = (draft: Draft, { prefix, position }: Incoming, { from, to, kvs, history }: Piece): boolean => {
  const isNext = from.nextKey === (position === null ? prefix : position.nextKey) && to.revision === (position ?? to).revision
  const areVersions = kvs.every(
    ({ key, createRevision, modRevision, version }) =>
      key !== '' && createRevision >= 1 && createRevision <= modRevision && modRevision < to.revision && version >= 1,
  )
  return isNext && areVersions && history === null && draft.revision + 2 <= to.revision && draft.alarms.length === 0
}

/** A former leader of the old group may have brought a part of these changes already. */
const fitsChanges = ({ revision: own }: Draft, { position }: Incoming, { from, to }: Piece): boolean =>
  position?.nextKey === null &&
  to.nextKey === null &&
  from.usedAt <= position.usedAt &&
  from.revision <= own &&
  own <= to.revision &&
  to.revision <= own + maxRevisions

const takeKeys = (draft: Draft, { to, kvs }: Piece, leases: Leases): ReadonlyArray<Edit> => {
  const at = nextRevision(draft.revision)
  for (const kv of kvs) leases.change({ _tag: 'Put', revision: at, key: kv.key, kv, prevKv: draft.keys.get(kv.key) ?? null })
  const edits = draft.pending.splice(0)
  leapTo(draft, to.nextKey === null ? to.revision : nextRevision(at))
  return edits
}

function* following(draft: Draft, { to, revisions }: Piece, leases: Leases): TimeSliced<ReadonlyArray<Edit>> {
  const edits: Edit[] = []
  const passTo = (last: number): void => {
    while (draft.revision < last) addRevision(draft)
  }
  let written = 0
  for (const { revision: at, writes } of revisions) {
    if (at <= draft.revision || at > to.revision) continue
    passTo(revision(at - 1))
    for (const write of writes) {
      if (++written % pairsPerTimeSlice === 0) yield* pausing(draft)
      const changed = changeOf(draft, write)
      if (changed !== null) leases.change(changed)
    }
    for (const edit of commit(draft)) edits.push(edit)
  }
  passTo(to.revision)
  return edits
}

const changeOf = (draft: Draft, { key, value, lease }: CopiedWrite): KeyChange | null => {
  if (value !== null) return key === '' ? null : putOf(draft, key, value, lease ?? undefined)
  const former = draft.keys.get(key)
  return former === undefined ? null : deleteOf(draft, former)
}

/** The place of the nth use within the command that is applied. No two entries of a table may have the same. */
const useOf = ({ appliedIndex }: Draft, n: number): number => appliedIndex - 1 + n / usesPerIndex

/** Gives the last use that the store has then. */
const takeAnswers = (draft: Draft, position: Position | null, { to, answers }: Piece): number => {
  const known = position?.usedAt ?? 0
  answers.slice(0, usesPerIndex).forEach(({ name, usedAt, ...answer }, i) => {
    if (usedAt > known) remember(draft.clients, draft.limits, useOf(draft, i + 1), { _tag: 'Once', idempotencyKey: name }, answer)
  })
  return Math.max(known, to.usedAt)
}

/** Changes keys, and keeps exactly the leases that they name. So one that ends in the old group ends here too. */
class Leases {
  private readonly ttls: ReadonlyMap<LeaseId, number>
  private granted = 0

  constructor(
    private readonly draft: Draft,
    { leases }: Piece,
  ) {
    this.ttls = new Map(leases.map(({ id, ttlMs }) => [id, ttlMs]))
  }

  change(changed: KeyChange): void {
    const { leases: table } = this.draft
    const [former, lease] = [changed.prevKv?.lease, changed.kv?.lease]
    if (lease !== undefined) this.withLease(lease)
    change(this.draft, changed)
    if (former !== undefined && former !== lease && !hasKeys(table, former)) table.leases.drop(former)
  }

  /** A lease that the piece does not list has ended, and a later revision deletes its keys. */
  private withLease(id: LeaseId): void {
    const { leases: table } = this.draft
    const known = table.leases.get(id)
    const ttlMs = this.ttls.get(id) ?? known?.value.ttlMs ?? 1
    if (known?.value.ttlMs === ttlMs) return
    table.isUsed = true
    table.leases.set(id, { usedAt: known?.usedAt ?? useOf(this.draft, ++this.granted), bytes: 0, value: { ttlMs, leftMs: null } })
  }
}
