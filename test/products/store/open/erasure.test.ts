import { afterEach, expect, it } from '@jest/globals'
import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { combineLatest, Subscription } from 'rxjs'
import { openStore } from '../../../../streams/node.js'
import { internalsOfStore } from '../../../../streams/products/store/internals.js'
import { customers, marker } from '../../../harnesses/mutations/scenarios/erasure.js'
import { until } from '../serve/cluster.js'

const lifetime = new Subscription()
afterEach(() => lifetime.unsubscribe())

it('no file of a real replica keeps an erased customer, not even the recorder’s files', async () => {
  const data = mkdtempSync(join(tmpdir(), 'rxraft-erasure-'))
  const options = { id: 'n1', peers: 'local', data, slices: { customers }, log: null }
  const files = (): ReadonlyArray<string> =>
    readdirSync(data, { recursive: true, withFileTypes: true })
      .filter((entry) => entry.isFile())
      .map(({ parentPath, name }) => join(parentPath, name))
  const copies = (): ReadonlyArray<string> => files().filter((path) => readFileSync(path).includes(marker))

  const first = await openStore(options)
  lifetime.add(() => first.kill())
  first.dispatch(customers.signedUp(marker))
  await first.dispatch(customers.erased(marker)).result()
  await first[Symbol.asyncDispose]()
  expect(copies()).not.toEqual([])

  const store = await openStore({ ...options, forgetAfterMs: 1_000 })
  lifetime.add(() => store.kill())
  lifetime.add(() => rmSync(data, { recursive: true, force: true, maxRetries: 10 }))
  await until(
    combineLatest([internalsOfStore(store).replica$, store.raft.state$]),
    ([{ sweeps }, { log }]) => sweeps.unexpired.length === 0 && log.base.index >= Math.max(1, sweeps.last.index),
  )
  await store.dispatch(customers.signedUp('next@example.org')).result() // This write follows the removal of the files.
  await store[Symbol.asyncDispose]()
  expect(files().filter((path) => path.startsWith(join(data, 'steps')))).not.toEqual([])
  expect(copies()).toEqual([])
}, 60_000)
