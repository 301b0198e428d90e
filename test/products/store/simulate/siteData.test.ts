import { expect, it } from '@jest/globals'
import { SiteData } from '../../../../streams/products/store/simulate/users/siteData.js'

interface Database {
  transaction(): { put(value: unknown, key: string): unknown; get(key: string): { result?: unknown } }
}

/** A tab whose database answers only at `answer`. */
const openTab = (site: SiteData) => {
  const due: Array<() => void> = []
  const answer = () => due.splice(0).forEach((work) => work())
  const globals = site.globalsOf({ random: () => 0, after: (_: number, work: () => void) => due.push(work) } as never)
  const indexedDB = globals['indexedDB'] as { open(): { result: Database }; deleteDatabase(): unknown }
  const opening = indexedDB.open()
  answer()
  return { indexedDB, database: opening.result, answer }
}

it('the simulated IndexedDB also deletes the writes that had begun, as browsers do', () => {
  const site = new SiteData()
  const [writer, eraser] = [openTab(site), openTab(site)]
  writer.database.transaction().put('secret', 'state')
  const before = writer.database.transaction().get('state')
  eraser.indexedDB.deleteDatabase()
  eraser.answer()
  writer.answer()
  const next = openTab(site)
  const after = next.database.transaction().get('state')
  next.answer()
  expect([before, after]).toStrictEqual([{ result: 'secret' }, { result: undefined }])
})
