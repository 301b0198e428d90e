import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it, jest } from '@jest/globals'
import { firstValueFrom, noop } from 'rxjs'
import { openStore } from '../../streams/node.js'
import { offlineStorage } from '../../streams/store.js'
import { lockAsBrowsersDo } from '../base/browser/locks.js'
import { ignoreStalls } from '../stalls.js'
import { counter } from '../products/store/cluster.js'
import { site } from '../products/store/query/site.js'
import { work } from '../products/store/query/work.js'
import { emptyDatabases, IDBFactory } from '../products/store/serve/databases.js'
import { placesAndWays, raise, saboteur } from './hostile.js'
import { watchUnhandled, watchWarnings } from './unhandled.js'

/* The hooks for messages that need a disk or a database. userCode.test.ts has the others. */

ignoreStalls()
lockAsBrowsersDo()
const unhandled = watchUnhandled()
const hasWarned = watchWarnings()

it.each(placesAndWays('log'))('a replica goes on if its %s %s anything', async (place, how) => {
  const code = saboteur(place, how)
  const data = mkdtempSync(join(tmpdir(), 'rxraft-hooks-'))
  let told = noop
  const log = ({ message }: { message: string }) => {
    if (!message.includes('a mistake')) return null
    told()
    return code.at(place, null)
  }
  const store = await openStore({ id: 'n1', peers: 'local', data, log, slices: { counter } })
  try {
    for (const [i, value] of code.values.entries()) {
      code.value = value
      const job = store.schedule(`job ${i}`, { everyMs: 1 }, () => raise(new Error('a mistake'))).subscribe()
      await new Promise<void>((resolve) => (told = resolve))
      job.unsubscribe()
      await store.dispatch(counter.added(1)).result()
    }
    expect([store.getState().counter, await unhandled()]).toEqual([code.values.length, []])
  } finally {
    await firstValueFrom(store.close())
    rmSync(data, { recursive: true })
  }
})

it.each(placesAndWays('onTrouble'))('a page goes on if the %s of its offlineStorage %s anything', async (place, how) => {
  const code = saboteur(place, how)
  emptyDatabases()
  jest.spyOn(IDBFactory.prototype, 'open').mockImplementation(() => raise(new Error('no database')))
  const { open, run } = await site()
  for (const value of code.values) {
    code.value = value
    const page = open('ann', { offline: offlineStorage({ name: 'work', user: 'ann', onTrouble: () => code.at(place, undefined) }) })
    let end = 'waits'
    page.dispatch(work.deleted('a')).subscribe(({ _tag }) => (end = _tag))
    await run()
    page.close()
    expect([value.name, end]).toEqual([value.name, 'Reduced'])
  }
  expect([code.hits >= code.values.length, await unhandled()]).toEqual([true, []])
  expect([how, hasWarned(/`onTrouble` has failed.*no database/)]).not.toEqual(['throws', false])
})
