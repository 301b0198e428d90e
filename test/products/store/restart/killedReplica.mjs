/** Starts a replica, adds a row and closes. It kills itself after the given number of calls on its restart snapshot. */
import fs from 'node:fs'
import { syncBuiltinESMExports } from 'node:module'
import { firstValueFrom } from 'rxjs'

const [data, lastCall] = process.argv.slice(2)
const descriptors = new Set()
let calls = 0

for (const name of ['open', 'read', 'write', 'fsync', 'close', 'unlink']) {
  const real = fs[name]
  fs[name] = (file, ...rest) => {
    if (!descriptors.has(file) && !String(file).includes('restart.snapshot')) return real(file, ...rest)
    if (name === 'close') descriptors.delete(file)
    const done = rest.pop()
    return real(file, ...rest, (error, value) => {
      if (++calls === Number(lastCall)) process.kill(process.pid, 'SIGKILL')
      if (name === 'open' && !error) descriptors.add(value)
      done(error, value)
    })
  }
}
syncBuiltinESMExports()

const { openStore } = await import('rxraft/node')
const { slice, table } = await import('rxraft/store')
const notes = slice({
  name: 'notes',
  initial: table().index('owner'),
  reducers: (reducer) => ({ added: reducer((rows) => void rows.set(`n${rows.size}`, { owner: 'Zoë', text: 'é'.repeat(20_000) })) }),
})
const log = ({ message }) => fs.writeSync(2, `${message}\n`)
const store = await openStore({ id: 'n1', peers: 'local', data, slices: { notes }, log })
await store.dispatch(notes.added()).result()
fs.writeSync(1, `${store.getState().notes.by('owner', 'Zoë').size}\n`)
await firstValueFrom(store.close())
