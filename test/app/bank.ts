import * as t from 'io-ts'
import { decline, slice, type StateOf, table } from '../../streams/store.js'
import type { SimulatedApp, SimulatedUser } from '../../streams/testing/app/application.js'
import { seeded } from '../../streams/testing/random.js'
import { oneOf } from '../../streams/testing/simulate/random.js'
import { where } from '../../streams/ws.js'

/* One application that uses all that a store has. It knows no fault: the seed chooses its options. */

const names = ['ann', 'ben', 'cleo']

export const bank = slice({
  name: 'bank',
  initial: { accounts: table<{ owner: string; balance: number; photo: string }>().index('owner'), transfers: 0, audits: 0 },
  reducers: (reducer) => ({
    opened: reducer(t.string, ({ accounts }, owner) => void accounts.set(owner, { owner, balance: 100, photo: '' })),
    sent: reducer(t.type({ id: t.string, to: t.string, amount: t.number }), (draft, { to, amount }, { user }) => {
      const from = draft.accounts.get(user ?? 'ann')!
      if (from.balance < amount) return decline('too-little')
      from.balance -= amount
      draft.accounts.get(to)!.balance += amount
      draft.transfers++
    }),
    pictured: reducer(t.number, ({ accounts }, bytes, { user }) => void (accounts.get(user ?? 'ann')!.photo = '#'.repeat(bytes))),
    audited: reducer((draft) => void draft.audits++),
  }),
})

const slices = { bank }
type State = StateOf<typeof slices>
type App = SimulatedApp<typeof slices, string | true>
type Type = ReturnType<(typeof bank)['sent' | 'opened' | 'pictured' | 'audited']>['type']

const customer = async ({ dispatch, read, pick, random }: SimulatedUser<State, Type>): Promise<unknown> => {
  const send = (signal?: AbortSignal): Promise<unknown> =>
    dispatch(bank.sent({ id: crypto.randomUUID().slice(0, 6), to: pick(names)!, amount: pick([1, 5, 40])! }), { signal }).outcome()
  const dice = random()
  if (dice < 0.2) return read()
  if (dice < 0.3) return send(AbortSignal.timeout(pick([5, 100, 2_000])!))
  if (dice < 0.5) return Promise.allSettled([send(), send(), dispatch(bank.audited()).outcome(), send()])
  return send()
}

const withUsers: App['serve'] = {
  authenticate: (token) => token!,
  view: ({ bank: { accounts, transfers } }, user) => ({ bank: { accounts: where(accounts, 'owner', user!.id), transfers } }),
  mayDispatch: (command) => !bank.audited.match(command),
}

export const bankOf = (seed: number) => (): App => {
  const random = seeded(seed)
  const pages = { offline: random() < 0.5, heartbeatMs: oneOf(random, [1_000, 10_000]), maxRingBytes: oneOf(random, [2_000, 1 << 20]) }
  const serve = oneOf(random, [null, pages, { ...pages, ...withUsers }, { ...pages, ...withUsers }])
  const setup: App['setup'] = (store) => Promise.all(names.map((name) => store.dispatch(bank.opened(name)).result()))
  const isDeployed = random() < 0.2
  let lastAudit = 0
  return {
    slices,
    setup,
    sessionTtlMs: oneOf(random, [5_000, 600_000]),
    hashCheckMs: oneOf(random, [3_000, 60_000]),
    ...(serve !== null && { serve }),
    ...(isDeployed && { version: 2, migrations: { 2: (state) => state }, previous: { slices, setup: setup as never } }),
    replica: (store) =>
      store.schedule('audit', { everyMs: 2_000 }, async () => {
        await store.dispatch(bank.audited()).result()
        lastAudit = Date.now()
      }),
    users: Object.fromEntries(names.map((name) => [name, customer])),
    always: ({ bank: { accounts } }) => [...accounts.values()].reduce((sum, { balance }) => sum + balance, 0) === 100 * accounts.size,
    eventually: () => Math.abs(Date.now() - lastAudit) < 3_000,
  }
}
