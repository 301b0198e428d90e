import { ok } from 'node:assert/strict'
import * as t from 'io-ts'
import { tap } from 'rxjs'
import { answer, decline, slice, type StateOf, table } from '../../../../streams/store.js'
import type { SimulatedApp, SimulatedUser } from '../../../../streams/products/store/simulate/application.js'
import { running } from '../../../../streams/testing/runtime/process.js'
import { seeded } from '../../../../streams/testing/random.js'
import { oneOf } from '../../../../streams/testing/simulate/random.js'
import { where } from '../../../../streams/ws.js'

/* One application that uses all that a store has. It knows no fault: the seed chooses its options. */

const names = ['ann', 'ben', 'cleo']

/** The things in which two starts of a replica may differ, without a new version. */
interface Code {
  readonly fee: number
  readonly limit: number
  readonly hasRaffle: boolean
  readonly hasRichest: boolean
}

const bankWith = ({ fee, limit, hasRaffle, hasRichest }: Code) => {
  const accounts = table<{ owner: string; balance: number; photo: string; recent: string[] }>().index('owner')
  return slice({
    name: 'bank',
    initial: {
      accounts: hasRichest ? (accounts.index('balance') as unknown as typeof accounts) : accounts,
      fees: 0,
      transfers: 0,
      audits: 0,
    },
    reducers: (reducer) => {
      const raffled = reducer((draft) => {
        const [winner, prize] = [draft.accounts.get(oneOf(Math.random, names)), Math.ceil(Math.random() * 9)]
        if (winner === undefined || Math.random() < 0.2) return decline(Math.random())
        winner.balance += prize
        draft.fees -= prize
        return answer(Math.random())
      })
      return {
        opened: reducer(t.string, ({ accounts }, owner) => accounts.set(owner, { owner, balance: 100, photo: '', recent: [] })),
        sent: reducer(t.type({ id: t.string, to: t.string, amount: t.number }), (draft, { id, to, amount }, { user }) => {
          const from = draft.accounts.get(user ?? 'ann')!
          if (amount > Math.min(limit, from.balance - fee)) return decline(from.balance)
          from.balance -= amount + fee
          from.recent = [...from.recent.slice(-7), id]
          const other = draft.accounts.get(to) // A page may not see it.
          if (other !== undefined) other.balance += amount
          draft.fees += fee
          return answer(++draft.transfers)
        }),
        pictured: reducer(t.number, ({ accounts }, bytes, { user }) => void (accounts.get(user ?? 'ann')!.photo = photoOf(bytes))),
        audited: reducer((draft) => void draft.audits++),
        ...((hasRaffle ? { raffled } : {}) as { raffled: typeof raffled }),
      }
    },
  })
}

/** Each size has its own character, so the change is as large as the photo. */
const photoOf = (bytes: number): string => '#+*'.charAt(bytes % 3).repeat(bytes)

/** The code of users and pages. */
export const bank = bankWith({ fee: 0, limit: 1_000, hasRaffle: true, hasRichest: false })
const news = slice({ name: 'news', initial: table<{ text: string }>(), reducers: {} })

/** The slices of the process that asks. Each start of a replica draws its own. */
const slicesHere = (): typeof slices => {
  if (!/^n\d/.test(running.getStore()?.name ?? '')) return slices
  const { random } = Math
  const code = { fee: oneOf(random, [0, 1, 3]), limit: oneOf(random, [10, 1_000]), hasRaffle: random() < 0.8, hasRichest: random() < 0.3 }
  return { bank: bankWith(code), ...(random() < 0.2 && { news }) }
}

const slices = { bank }
type State = StateOf<typeof slices>
type App = SimulatedApp<typeof slices, string | true>
type Type = ReturnType<(typeof bank)['sent' | 'opened' | 'pictured' | 'audited' | 'raffled']>['type']

const customer = async ({ dispatch, read, pick, random }: SimulatedUser<State, Type>): Promise<unknown> => {
  const send = (signal?: AbortSignal): Promise<unknown> =>
    dispatch(bank.sent({ id: crypto.randomUUID().slice(0, 8), to: pick(names)!, amount: pick([1, 5, 40, 1_000])! }), { signal }).outcome()
  const dice = random()
  if (dice < 0.2) return read()
  if (dice < 0.3) return send(AbortSignal.timeout(pick([5, 100, 2_000])!))
  if (dice < 0.5) return Promise.allSettled([send(), send(), dispatch(bank.audited()).outcome(), send()])
  if (dice < 0.65) return dispatch(bank.raffled()).outcome()
  if (dice < 0.8) return dispatch(bank.pictured(pick([0, 4_000, 4_001, 9_000])!)).result()
  return send()
}

const photographer: typeof customer = (user) =>
  user.random() < 0.6 ? customer(user) : user.dispatch(bank.pictured(user.pick([0, 80_000, 80_001, 80_002])!)).result()

/** Its page sends nothing. */
const reader: typeof customer = ({ read }) => read()

const page: App['page'] = (store) => {
  store.optimistic$.subscribe(({ bank: { accounts } }) => {
    for (const { recent } of accounts.values()) ok(new Set(recent).size === recent.length, 'A transfer was shown twice.')
  })
}

const withUsers: App['serve'] = {
  authenticate: (token) => token ?? true,
  view: ({ bank: { accounts, fees, transfers } }, user) => ({
    bank: { accounts: where(accounts, 'owner', user?.id ?? []), fees, transfers },
  }),
  mayDispatch: (command) => !bank.audited.match(command) && (Math.random() < 0.7 || 'Too many requests.'),
}

export const bankOf = (seed: number) => (): App => {
  const random = seeded(seed)
  const pages = {
    offline: random() < 0.75,
    heartbeatMs: oneOf(random, [1_000, 1_000, 10_000]),
    maxRingBytes: oneOf(random, [2_000, 1 << 20]),
  }
  const withViews = { ...pages, ...withUsers }
  const serve = oneOf(random, [null, pages, withViews, withViews, withViews])
  const setup: App['setup'] = (store) => Promise.all(names.map((name) => store.dispatch(bank.opened(name)).result()))
  const isDeployed = random() < 0.2
  const writer = random() < 0.7 && pages.heartbeatMs === 1_000 ? photographer : customer
  let [auditAt, waitsUntil] = [0, 0]
  return {
    get slices() {
      return slicesHere()
    },
    // The changes of a photo then come in parts. Few entries in flight make the leader's proposals wait.
    maxCommandBytes: oneOf(random, [pages.heartbeatMs === 1_000 ? 8_000 : 1_500, 3_000, 1 << 20]),
    maxUncommittedEntries: oneOf(random, [2, 1_000, 1_000]),
    setup,
    sessionTtlMs: oneOf(random, [5_000, 600_000]),
    hashCheckMs: oneOf(random, [3_000, 60_000]),
    ...(serve !== null && { serve, page }),
    ...(isDeployed && { version: 2, migrations: { 2: (state) => state }, previous: { slices, setup: setup as never } }),
    replica: (store) =>
      store
        .schedule('audit', { everyMs: 2_000 }, async () => {
          await store.dispatch(bank.audited()).result()
          auditAt = Date.now()
        })
        .pipe(tap(({ _tag, at }) => _tag === 'Ahead' && (waitsUntil = at))),
    users: { ann: writer, ben: writer, cleo: reader },
    always: ({ bank: { accounts, fees } }) =>
      [...accounts.values()].reduce((sum, { balance }) => sum + balance, fees) === 100 * accounts.size,
    eventually: () => Math.abs(Date.now() - auditAt) < 3_000 || Date.now() < waitsUntil,
  }
}

/** It always has users, and every second seed has offline storage. */
export const bankWithLoginsOf = (seed: number) => (): App =>
  Object.assign(bankOf(seed)(), { page, serve: { ...withUsers, heartbeatMs: 1_000, offline: seed % 2 === 0 } })

export const options = { disasters: true, durationMs: 20_000, pauseMs: 1_000, maxClockErrorMs: 3_600_000, eventuallyMs: 120_000 }
