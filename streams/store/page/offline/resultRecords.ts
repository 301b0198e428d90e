import { freeze } from 'immer'
import { firstValueFrom } from 'rxjs'
import type { Selected } from '../../../../src/store/page/results.js'
import * as t from '../../../../src/store/page/shape.js'
import type { Records } from '../../../raft/storage/records/records.js'
import type { PageState } from '../pageState.js'
import type { KeptResults } from '../queries/types.js'
import { put, queries, queryKey, removeKey, resultKey, StoredResult, valueIn, write } from './database.js'

/**
 * The results of queries in the database, which all tabs of a user share. A tab takes the results of the others as its
 * own. So its server checks each of them, and it deletes what is refused or beyond its bounds. It does not know
 * what the others follow, so each tab stores its live results again if they are deleted.
 */
export class ResultRecords {
  /** The results that this tab has read or written. Null: one of another history or version, which it deletes. */
  private readonly stored = new Map<string, Selected | null>()
  /** The results at the last `store`. Their order changes with their use. */
  private kept: ReadonlyMap<string, Selected> | null = null

  constructor(
    private readonly results: KeptResults,
    /** The option `version` of `offlineStorage`. */
    private readonly shape: number,
  ) {}

  /** Gives the page the results that it does not know, if they fit its state. */
  async restore(records: Records, page: () => PageState): Promise<void> {
    const unknown = (await keysIn(records)).filter((key) => !this.stored.has(key))
    if (unknown.length === 0) return
    const found = await firstValueFrom(records.get(unknown.map(resultKey)))
    const { history, version } = page()
    const restored = new Map<string, Selected>()
    unknown.forEach((key, i) => {
      const stored = valueIn(StoredResult, found[i])
      const isFitting = stored?.shape === this.shape && stored.history === history && stored.version === version
      if (isFitting) restored.set(key, freeze(stored.result as Selected, true))
      this.stored.set(key, restored.get(key) ?? null)
    })
    this.results.restore(restored)
  }

  /** Apart from `store`, because a full database still lets it happen. */
  async deleteOthers(records: Records): Promise<void> {
    const gone = [...this.stored.keys()].filter((key) => !this.results.kept$.value.has(key))
    if (gone.length > 0)
      await write(
        records,
        gone.flatMap((key) => [removeKey(queryKey(key)), removeKey(resultKey(key))]),
      )
    for (const key of gone) this.stored.delete(key)
  }

  /** True if another tab has deleted a live result of this one. The next `store` writes it again. */
  async lacksLive(records: Records): Promise<boolean> {
    const keys = await keysIn(records)
    const lost = this.results.live().filter((key) => this.stored.has(key) && !keys.includes(key))
    for (const key of lost) this.stored.delete(key)
    return lost.length > 0
  }

  /** The results must not be newer than the stored state, or a later page would show a command twice. */
  async store(records: Records, kept: ReadonlyMap<string, Selected>, { history, version }: PageState): Promise<void> {
    const changed = [...kept].filter(([key, result]) => this.stored.get(key) !== result)
    if (changed.length === 0 && kept === this.kept) return
    const puts = changed.flatMap(([key, result]) => [
      put(queryKey(key), key),
      put(resultKey(key), { shape: this.shape, history, version, result }),
    ])
    const used = [...changed.map(([key]) => key), ...this.results.live()]
    await write(records, [...puts, put('order', [...(await keysIn(records)), ...used])])
    for (const [key, result] of changed) this.stored.set(key, result)
    this.kept = kept
  }
}

/** The keys of the stored results. The one that was used last is the last, so a new tab drops the oldest ones first. */
const keysIn = async (records: Records): Promise<ReadonlyArray<string>> => {
  const order = valueIn(t.readonlyArray(t.string), (await firstValueFrom(records.get(['order'])))[0]) ?? []
  return (await firstValueFrom(records.within(queries)))
    .flatMap((record) => valueIn(t.string, record) ?? [])
    .sort((a, b) => order.lastIndexOf(a) - order.lastIndexOf(b))
}
