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
 * own. So its server checks each of them, and it deletes what is refused or beyond its bounds.
 */
export class ResultRecords {
  /** The results that this tab has read or written. Null: one of another history or version, which it deletes. */
  private readonly stored = new Map<string, Selected | null>()

  constructor(
    private readonly results: KeptResults,
    /** The option `version` of `offlineStorage`. */
    private readonly shape: number,
  ) {}

  /** Gives the page the results that it does not know, if they fit its state. */
  async restore(records: Records, page: () => PageState): Promise<void> {
    const keys = (await firstValueFrom(records.within(queries))).flatMap((record) => valueIn(t.string, record) ?? [])
    const unknown = keys.filter((key) => !this.stored.has(key))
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

  /** The results must not be newer than the stored state, or a later page would show a command twice. */
  async store(records: Records, kept: ReadonlyMap<string, Selected>, { history, version }: PageState): Promise<void> {
    const changed = [...kept].filter(([key, result]) => this.stored.get(key) !== result)
    const puts = changed.flatMap(([key, result]) => [
      put(queryKey(key), key),
      put(resultKey(key), { shape: this.shape, history, version, result }),
    ])
    if (puts.length > 0) await write(records, puts)
    for (const [key, result] of changed) this.stored.set(key, result)
  }
}
