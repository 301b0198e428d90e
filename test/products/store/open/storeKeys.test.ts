import { afterAll, expect, it } from '@jest/globals'
import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { buffer } from 'node:stream/consumers'
import { combineLatest, lastValueFrom, toArray } from 'rxjs'
import { directorySink, openArchive, openStore, restoreReplica } from '../../../../streams/node.js'
import { internalsOfStore } from '../../../../streams/products/store/internals.js'
import { customers, marker } from '../../../harnesses/mutations/scenarios/erasure.js'
import { bank } from '../../../harnesses/mutations/scenarios/storeKeys.js'
import { until } from '../serve/cluster.js'

const folder = mkdtempSync(join(tmpdir(), 'rxraft-keys-'))
afterAll(() => rmSync(folder, { recursive: true }))

const open = (name: string, options = {}) =>
  openStore({ id: 'n1', peers: 'local', data: join(folder, name), slices: { bank, customers }, log: null, ...options })
const restore = (backup: Parameters<typeof restoreReplica>[0], name: string) =>
  restoreReplica(backup, { id: 'n1', data: join(folder, name) })
const pay = (store: Awaited<ReturnType<typeof open>>, idempotencyKey: string) => store.dispatch(bank.paid(1), { idempotencyKey }).outcome()

it('a restart, a backup and each moment of the archive have the keys of their state', async () => {
  const sink = directorySink(join(folder, 'archive'))
  const first = await open('first', { archive: { sink } })
  const ends = [await pay(first, 'größe'), await pay(first, 'b'), await pay(first, 'größe')]
  await restore(await buffer(first.backup()), 'backup')
  await first.close()
  const archive = await openArchive(sink)
  const findings = await lastValueFrom(archive.verify().pipe(toArray()))
  expect(findings.filter(({ _tag }) => _tag === 'Problem')).toEqual([])
  await restore(archive.backup({ index: ends[0]!.index }), 'moment')

  const answersOf = async (name: string) => {
    await using store = await open(name)
    await store.dispatch(bank.paid(100))
    return [await pay(store, 'größe'), await pay(store, 'b')]
  }
  expect([await answersOf('first'), await answersOf('backup'), await answersOf('moment')]).toMatchObject([
    [{ answer: 1 }, { answer: 2 }],
    [{ answer: 1 }, { answer: 2 }],
    [{ answer: 1 }, { answer: 102 }],
  ])
}, 60_000)

it('a restored store that stays idle erases the answers of its keys', async () => {
  const options = { idempotencyKeys: { keepMs: 3_000 }, forgetAfterMs: 1_000 }
  const copies = () =>
    readdirSync(join(folder, 'restored'), { recursive: true, withFileTypes: true })
      .filter((entry) => entry.isFile() && readFileSync(join(entry.parentPath, entry.name)).includes(marker))
      .map(({ name }) => name)
  {
    await using source = await open('source', options)
    await source.dispatch(customers.signedUp(marker), { idempotencyKey: 'a' })
    await source.dispatch(customers.erased(marker))
    await restore(await buffer(source.backup()), 'restored')
  }
  expect(copies()).not.toEqual([])
  {
    await using store = await open('restored', options)
    await until(
      combineLatest([internalsOfStore(store).replica$, store.raft.state$]),
      ([{ sweeps }, { log }]) => sweeps.last.index > 0 && sweeps.unexpired.length === 0 && log.base.index >= sweeps.last.index,
    )
    await store.dispatch(bank.paid(1)) // This write follows the removal of the files.
  }
  expect(copies()).toEqual([])
}, 60_000)
