import { z } from 'zod'
import { reduceEntry } from '../../../../src/products/store/log/entry.js'
import { slice, table } from '../../../../streams/store.js'
import { internalsOfStore } from '../../../../streams/products/store/internals.js'
import { record } from '../../../products/kv/server/cluster.js'
import { ids, storeCluster } from '../../../products/store/cluster.js'
import { findings, type Scenario } from './scenario.js'

const shop = slice({
  name: 'shop',
  initial: { sum: 0, passes: table<{ team: string; until: number | null }>().index('expiry', ['team', 'until']) },
  reducers: (reducer) => ({
    paid: reducer(z.int(), (draft, amount) => void (draft.sum += amount)),
    issued: reducer(({ passes }) => [null, 1].forEach((until) => passes.set(`${until}`, { team: 'acme', until }))),
  }),
})

const toCents = (state: Record<string, unknown>) => {
  const former = state['shop'] as { sum: number }
  return { shop: { ...former, sum: 100 * former.sum } }
}

/** A store with default options is searched, migrated from euros to cents, and damaged. */
export const safeDefaults: Scenario = {
  name: 'safe defaults',
  checks: ['rows with null', 'shape of the version', 'outvoted serves nothing'],
  run: (seed) => {
    const { say, violations } = findings()
    const { startAll, start, crash, store, run, tamperers } = storeCluster(
      { shop },
      { onTrouble: () => undefined, activation: 'manual' },
      seed,
    )
    const state = () => store('n1').getState().shop
    startAll()
    store('n1').dispatch(shop.issued())
    run(3_000)
    const [all, expired] = [state().passes.by('expiry', ['acme']).size, state().passes.range('expiry', { to: ['acme', 9] }).size]
    if (all !== 2 || expired !== 1) say('rows with null', `the team has ${all} passes, and ${expired} expire`)

    ids.forEach(crash)
    tamperers.set('n3', (entry) => entry.replace('"value":7', '"value":9'))
    for (const id of ids)
      start(id, { version: 2, migrations: { 2: toCents }, electionPriority: id === 'n1' ? 100 : 0 }).hashAlarm$.subscribe()
    store('n1').dispatch(shop.paid(500))
    run(5_000)
    void store('n1').activate()
    run(5_000)
    const { execute } = internalsOfStore(store('n1'))
    const registered = record(execute({ _tag: 'Register' })).values
    run(1_000)
    const { session } = registered[0]!.result as { session: number }
    const ofPage = { ...reduceEntry({ session, serial: 1, commands: [shop.paid(5)] }), isOfPage: true }
    execute(ofPage).subscribe()
    run(1_000)
    if (state().sum !== 0) say('shape of the version', `payments in the wrong shape have added ${state().sum} cents`)

    store('n1').dispatch(shop.paid(7))
    run(130_000)
    const { values } = record(store('n3').read$(({ shop }) => shop.sum))
    run(1_000)
    if (values.some((sum) => sum !== state().sum)) say('outvoted serves nothing', `n3 reads ${values.join()}`)
    return violations()
  },
}
