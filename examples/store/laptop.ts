// Opens a backup of production with fake effects. The directory of the copy must be missing or
// empty, so delete it before each run.
// Run: node laptop.ts production.backup ./copy
import { openStore, restoreReplica } from 'rxraft/node'
import { slice, type StateOf, type Store, table } from 'rxraft/store'
import { z } from 'zod'

// Your application. Production passes its mail service as `send`.
export const outbox = slice({
  name: 'outbox',
  initial: table<{ at: number }>().index('at'),
  reducers: (reducer) => ({
    invited: reducer(z.email(), (rows, to, { now }) => rows.set(to, { at: now })),
    sent: reducer(z.string(), (rows, to) => void rows.delete(to), { internal: true }),
  }),
})
const slices = { outbox }

const mailJob = (store: Store<StateOf<typeof slices>>, send: (to: string) => unknown) =>
  store.due('mail', {
    rows: (state) => state.outbox,
    at: 'at',
    work: async ({ id }) => {
      await send(id)
      return outbox.sent(id)
    },
  })

// The laptop's own entry point. It reads no environment, and passes no `secret` or `archive`.
export const openCopy = async (backup: string, data: string) => {
  const { cluster } = await restoreReplica(backup, { id: 'dev', data })
  const store = await openStore({ id: 'dev', peers: 'local', cluster, data, slices })
  mailJob(store, (to) => console.log(`No mail was sent to ${to}.`)).subscribe()
  return store
}

if (import.meta.main) {
  const [backup, data] = process.argv.slice(2)
  if (!backup || !data) throw new Error('Give BACKUP and DATA.')
  await openCopy(backup, data)
}
