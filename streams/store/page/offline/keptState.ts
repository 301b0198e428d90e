import { freeze } from 'immer'
import { firstValueFrom } from 'rxjs'
import type { Records } from '../../../raft/storage/records/records.js'
import type { Followed } from '../followed.js'
import { put, StoredPosition, StoredState, valueIn, write } from './database.js'

/**
 * The page with the stored state, as far as it has the slices. Null if none is stored for this `shape`. No server goes
 * on from term 0, so the first connection brings a snapshot: the page may have other slices by now.
 */
export const restoreState = async (records: Records, page: Followed, shape: number): Promise<Followed | null> => {
  const [record] = await firstValueFrom(records.get(['state']))
  const stored = valueIn(StoredState, record)
  if (record !== undefined && stored === null) throw new Error('It is damaged, or a later release has written it.')
  if (stored?.shape !== shape) return null
  const { history, appliedIndex, version, reduced } = stored
  const state = freeze(Object.fromEntries(Object.entries(stored.state).filter(([name]) => Object.hasOwn(page.state, name))), true)
  return { ...page, phase: 'Restored', history, appliedIndex, version, reduced, state, place: { index: appliedIndex, term: 0 } }
}

/** Stores the state, unless another tab has stored a later one. */
export const storeState = async (
  records: Records,
  { history, appliedIndex, version, reduced, state }: Followed,
  shape: number,
): Promise<void> => {
  const other = valueIn(StoredPosition, (await firstValueFrom(records.get(['position'])))[0])
  if (other?.history === history && other.appliedIndex > appliedIndex) return
  const position = { history, appliedIndex }
  await write(records, [put('position', position), put('state', { ...position, shape, version, reduced, state })])
}
