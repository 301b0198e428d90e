import { readFileSync } from 'node:fs'
import { expect, it } from '@jest/globals'
import ts from 'typescript'
import { z } from 'zod'
import { migration, slice } from '../../streams/store.js'
import { record } from '../products/kv/server/cluster.js'
import { ids, storeCluster } from '../products/store/cluster.js'

/* The blocks of docs/versions.md about the till, run together through a deployment. */

const page = readFileSync('docs/versions.md', 'utf8')
const blockWith = (text: string): string => [...page.matchAll(/^```[jt]s\n(.*?)^```/gms)].find(([, code]) => code!.includes(text))![1]!

/** The value of `result` after some code of the page, which gets `names` in place of its imports. */
const evaluate = (code: string, result: string, names: Record<string, unknown>): unknown => {
  const body = ts.transpile(code.replace(/^import .*$/gm, ''), { target: ts.ScriptTarget.ESNext })
  // oxlint-disable-next-line typescript/no-implied-eval -- the page is the program under test
  return (new Function(...Object.keys(names), `${body}\nreturn ${result}`) as (...values: unknown[]) => unknown)(...Object.values(names))
}

const oldTill = slice({
  name: 'till',
  initial: { euros: 0 },
  reducers: (reducer) => ({ paid: reducer(z.number(), (till, euros) => void (till.euros += euros)) }),
})
const till = slice({
  name: 'till',
  initial: { cents: 0 },
  reducers: (reducer) => evaluate(`const all = {${blockWith('paid: reducer')}}`, 'all', { reducer, z }) as Record<string, never>,
})
const newCode = {
  ...(evaluate(blockWith('const toCents'), 'app', { slice, migration }) as object),
  slices: { till },
  commandMigrations: evaluate(blockWith('const commandMigrations'), 'commandMigrations', {}),
  activation: 'manual',
} as never

it('each payment of 4.35 euros counts as 435 cents, at each moment of the deployment', () => {
  const { startAll, start, crash, store, leader, run } = storeCluster({ till: oldTill }, { onTrouble: () => undefined })
  const calls: { values: ReadonlyArray<unknown> }[] = []
  const payAtNew = (id: string) =>
    calls.push(record((evaluate(blockWith('const pay'), 'pay', { store: store(id), till }) as (cents: number) => never)(435)))
  const payAtOld = (id: string, options = {}) => calls.push(record(store(id).dispatch(oldTill.paid(4.35), options)))
  const deploy = (id: string) => {
    crash(id)
    start(id, newCode)
    run(3_000)
  }
  const lead = (id: string) => {
    if (leader() !== store(id)) leader().raft.transferLeadership(id).subscribe()
    run(3_000)
    expect(leader()).toBe(store(id))
  }
  startAll()
  run(2_000)
  deploy('n1')
  for (const id of ['n2', 'n1']) {
    lead(id)
    payAtNew('n1')
    payAtOld('n3')
    payAtOld('n3', { version: 1 })
    run(1_000)
  }
  ids.slice(1).forEach(deploy)
  // Some of these are dispatched before the activation, and reduced after it.
  void leader().activate()
  for (let ms = 0; ms < 3_000; ms += 10) {
    payAtNew('n2')
    run(10)
  }
  payAtOld('n3', { version: 1 })
  run(1_000)
  expect(calls.map(({ values }) => values)).toMatchObject(calls.map(() => [{ _tag: 'Reduced' }]))
  expect([leader().getVersion(), leader().getState()]).toEqual([2, { till: { cents: 435 * calls.length } }])
})
