import { freeze } from 'immer'
import { firstValueFrom } from 'rxjs'
import type { PackedResult } from '../../../../../src/products/store/query/results.js'
import * as shape from '../../../../../src/products/store/format/shape.js'
import type { Records } from '../../../../storage/records/records.js'
import type { PageState } from '../pageState.js'
import type { KeptResults } from '../queries/types.js'
import { isLater, put, queries, queryKey, read, removeKey, resultKey, StoredPosition, StoredResult, valueIn, write } from './database.js'

/** A tab without room for a result deletes it at each save. So another one pauses after it has stored it again. */
const pauseLooks = 30

/**
 * The results of queries in the database, which all tabs of a user share. A tab takes the results of the others as its
 * own. So its server checks each of them, and it deletes what is refused or beyond its bounds. It does not know
 * what the others follow, so each tab stores its live results again if they are deleted.
 */
export class ResultRecords {
  /** The results that this tab has read or written. Null: one of another history or version, which it deletes. */
  private readonly stored = new Map<string, PackedResult | null>()
  /** The results at the last `store`. Their order changes with their use. */
  private kept: ReadonlyMap<string, PackedResult> | null = null
  /** The refusals that the database knows of. */
  private refusals = 0
  /** The calls of `lacksLive` that are still to be skipped. */
  private pause = 0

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
    const restored = new Map<string, PackedResult>()
    unknown.forEach((key, i) => {
      const stored = valueIn(StoredResult, found[i])
      const isFitting = stored?.shape === this.shape && stored.history === history && stored.version === version
      if (isFitting) restored.set(key, freeze(stored.result as PackedResult, true))
      this.stored.set(key, restored.get(key) ?? null)
    })
    this.results.restore(restored)
  }

  /** Separate from `store`, because a full database still lets it happen. */
  async deleteOthers(records: Records, { history, appliedIndex }: PageState): Promise<void> {
    if (this.refusals < this.results.refusals) {
      this.refusals = this.results.refusals
      await write(records, [put('refusal', { history, appliedIndex })]).catch(() => undefined)
    }
    const gone = [...this.stored.keys()].filter((key) => !this.results.kept$.value.has(key))
    if (gone.length > 0)
      await write(
        records,
        gone.flatMap((key) => [removeKey(queryKey(key)), removeKey(resultKey(key))]),
      )
    for (const key of gone) this.stored.delete(key)
  }

  /**
   * True if another tab has deleted a live result of this one. The next `store` writes it again. A tab that is behind a
   * refusal cannot know if its user may still see the result, and leaves it deleted.
   */
  async lacksLive(records: Records, page: PageState): Promise<boolean> {
    if (this.pause-- > 0) return false
    const keys = await keysIn(records)
    const lost = this.results.live().filter((key) => this.stored.has(key) && !keys.includes(key))
    if (lost.length === 0 || isLater(await read(records, 'refusal', StoredPosition), page)) return false
    for (const key of lost) this.stored.delete(key)
    this.pause = pauseLooks
    return true
  }

  /** The results must not be newer than the stored state, or a later page would show a command twice. */
  async store(records: Records, kept: ReadonlyMap<string, PackedResult>, { history, version }: PageState): Promise<void> {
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
  const order = (await read(records, 'order', shape.readonlyArray(shape.string))) ?? []
  return (await firstValueFrom(records.within(queries)))
    .flatMap((record) => valueIn(shape.string, record) ?? [])
    .sort((a, b) => order.lastIndexOf(a) - order.lastIndexOf(b))
}
