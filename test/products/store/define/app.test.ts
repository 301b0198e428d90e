import { expect, it } from '@jest/globals'
import { storeContents } from '../../../../streams/products/store/archive/backupContents.js'
import { backupStream } from '../../../../streams/replica/backup/format.js'
import { tryMigration } from '../../../../streams/products/store/open/migrate.js'
import { memoryNetwork, memoryStorage } from '../../../../streams/index.js'
import { type AppCommand, type AppStore, createStore, mapRows, migration, type Table, tableFrom } from '../../../../streams/store.js'
import { internalsOfStore } from '../../../../streams/products/store/internals.js'
import { former, formerTill, present } from '../simulate/till.js'

it('a migration is tried on a backup', async () => {
  const store: AppStore<typeof former> = createStore({
    ...former,
    id: 'n1',
    network: memoryNetwork().join('n1'),
    storage: memoryStorage(['n1']),
  })
  const command: AppCommand<typeof former> = formerTill.paid(3)
  store.start()
  await store.dispatch(command).result()
  // @ts-expect-error -- the application has no such command
  expect(() => store.dispatch({ type: 'till/emptied' })).toThrow('no slice')
  const backup = Buffer.concat(
    await backupStream(
      async (how) => ({ ...(await storeContents(store, internalsOfStore(store), how)), cluster: 'shop' }),
      undefined,
    ).toArray(),
  )
  store.kill()

  expect((await tryMigration(backup, present)).till.cents).toBe(300)
  await expect(tryMigration(backup, former)).rejects.toThrow('The backup has version 1 already')
  await expect(tryMigration(backup, { ...present, maxStateBytes: 10 })).rejects.toThrow('larger than maxStateBytes')
  const unfit = { ...present, migrations: { 2: () => ({ till: { cents: NaN } }) } }
  await expect(tryMigration(backup, unfit)).rejects.toThrow(/from version 1 to 2 failed.*state.till.cents/)
})

it('the types of a migration know the state that it must return', () => {
  type From = { prices: Table<{ euros: number }>; names: string[] }
  type To = { prices: Table<{ cents: number }, { cents: number }>; names: string[]; added: number }
  const inCents = ({ prices }: From) => mapRows(prices, ({ euros }) => ({ cents: 100 * euros }))
  // @ts-expect-error -- the rows have euros
  migration<From, To>((state) => state)
  // @ts-expect-error -- a slice would be lost
  migration<From, To>((state) => ({ prices: inCents(state) }))
  const right = migration<From, To>((state) => ({ ...state, prices: inCents(state) }))
  expect((right({ prices: tableFrom({ tea: { euros: 2 } }), names: [] }) as To).prices.get('tea')).toEqual({ cents: 200 })
})
