import { once } from 'node:events'
import { firstValueFrom, share } from 'rxjs'
import { WebSocket } from 'ws'
import { memoryNetwork, memoryStorage } from '../../streams/index.js'
import { createStore } from '../../streams/store.js'
import { serveStore, where } from '../../streams/ws.js'
import { collectGarbage, perSecond } from '../measure.js'
import { bank, fill } from './accounts.js'
import { helloOf } from './hello.js'

const users = 1_000

/**
 * The microseconds from the dispatch of one change until its user's page has the patch. A server in memory has a page
 * for each of 1,000 users, who share the rows evenly.
 */
export const usPerChange = async (rows: number): Promise<number> => {
  const store = createStore({ id: 'n1', network: memoryNetwork().join('n1'), storage: memoryStorage(['n1']), slices: { bank } })
  store.start()
  await fill(store, rows, users)
  const served$ = serveStore(store, {
    port: 0,
    heartbeatMs: 600_000,
    reauthenticateMs: 600_000,
    authenticate: (token) => token,
    view: (state, { id }) => ({ bank: { ...state.bank, accounts: where(state.bank.accounts, 'owner', id) } }),
    mayDispatch: () => true,
  }).pipe(share({ resetOnRefCountZero: false }))
  const { port } = await firstValueFrom(served$)
  const pages: WebSocket[] = []
  while (pages.length < users) pages.push(await pageOf(port, `owner-${pages.length}`))
  collectGarbage()
  const rate = await perSecond(async (changes) => {
    for (let i = 0; i < changes; i++) {
      const id = Math.floor(Math.random() * rows)
      await Promise.all([once(pages[id % users]!, 'message'), store.dispatch(bank.added(String(id))).result()])
    }
  }, 2_000)
  await store.close()
  return Math.round(1e6 / rate)
}

/** A socket that has received its rows. It keeps none, so only the server's work is measured. */
const pageOf = (port: number, token: string): Promise<WebSocket> =>
  new Promise((resolve, reject) => {
    const socket = new WebSocket(`ws://127.0.0.1:${port}`).on('error', reject)
    let parts = Infinity
    const read = (data: Buffer): void => {
      if (parts === Infinity) parts = (JSON.parse(data.toString()) as { parts?: number }).parts ?? Infinity
      else if (--parts === 0) resolve(socket.off('message', read))
    }
    const hello = helloOf(token, 'bank')
    socket.on('message', read).on('open', () => socket.send(JSON.stringify(hello)))
  })
