// Copies the accounts of a scan into a store. docs/choosing.md#move-a-scan-into-a-store has the steps.
// Write `machine.mjs` yourself: it exports your unchanged `scanMachine`. If your server has the option `codec` or
// `stateMachineVersion`, pass that option to `openRaft` as before.
import { filter, firstValueFrom, retry, tap } from 'rxjs'
import { openRaft, openStore } from 'rxraft/node'
import { decline, slice, table } from 'rxraft/store'
import { z } from 'zod'
import { ledger } from './machine.mjs'

const bank = slice({
  name: 'bank',
  initial: { accounts: table(), isMoved: false },
  reducers: (reducer) => ({
    imported: reducer(
      z.array(z.tuple([z.string(), z.int()])),
      ({ accounts, isMoved }, rows) => {
        if (isMoved) return decline('moved')
        for (const [name, cents] of rows) accounts.set(name, { cents })
      },
      { internal: true },
    ),
    finished: reducer(
      z.int(),
      (draft, count) => {
        if (!draft.isMoved && draft.accounts.size !== count) return decline('incomplete')
        draft.isMoved = true
      },
      { internal: true },
    ),
    booked: reducer(z.object({ to: z.string(), cents: z.int() }), ({ accounts, isMoved }, { to, cents }) => {
      if (!isMoved) return decline('moving')
      const balance = (accounts.get(to)?.cents ?? 0) + cents
      return balance < 0 ? decline('overdrawn') : accounts.set(to, { cents: balance })
    }),
  }),
})

const { ID: id, PEERS, STORE_PEERS, SECRET: secret } = process.env
// With `mayFound: false`, a wrong directory cannot pass for an empty ledger, even on loopback.
const scan = await openRaft({ id, secret, peers: PEERS, data: `data/${id}`, mayFound: false, stateMachine: ledger })
const store = await openStore({ id, secret, peers: STORE_PEERS, data: `store/${id}`, cluster: 'bank', slices: { bank } })

const move = async (signal) => {
  if (await store.read((state) => state.bank.isMoved)) return
  const rows = Object.entries((await scan.readValue({ signal }).result()).accounts)
  // Each batch is one command, so it must stay below 4 MiB.
  for (let i = 0; i < rows.length; i += 500) await store.dispatch(bank.imported(rows.slice(i, i + 500)), { signal })
  await store.dispatch(bank.finished(rows.length), { signal })
}
store
  .whileLeading((_term, _closing$, signal) => move(signal))
  .pipe(tap({ error: console.error }), retry({ delay: 1_000 })) // It starts over, and a repeated import is harmless.
  .subscribe()

await firstValueFrom(store.select((state) => state.bank.isMoved).pipe(filter(Boolean)))
console.log(`The store has ${store.getState().bank.accounts.size} accounts.`) // Start your HTTP server here.
