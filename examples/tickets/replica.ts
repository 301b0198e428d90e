import { once } from 'node:events'
import { createServer } from 'node:http'
import { openStore } from 'rxraft/node'
import { serveStore } from 'rxraft/ws'
import { mayDispatch, view } from './access.ts'
import { app } from './app.ts'
import { pageFiles } from './files.ts'
import { respond, timeLimitMs } from './http.ts'
import { jobs } from './jobs.ts'
import { mailTo } from './mail.ts'
import { routesOf } from './routes.ts'
import type { Settings } from './settings.ts'
import { userOf } from './users.ts'
import { version2 } from './version2.ts'

/** One replica: the store, a port for the probes, the API, the page and its WebSocket, and one for the metrics. */
export const runReplica = async (settings: Settings, release = settings.VERSION === '1' ? app : version2): Promise<void> => {
  const { ID, PEERS, SECRET, DATA, HOST, PORT, METRICS_HOST, ORIGINS, MAIL_URL } = settings
  const files = await pageFiles(settings, release.version ?? 1)
  const store = await openStore({ ...release, id: ID, peers: PEERS, secret: SECRET, data: DATA })
  const routes = routesOf(store)
  jobs(store, mailTo(MAIL_URL)).subscribe()

  // A replica also stops by itself, for example when its disk fails. It logs why, and the platform starts it again.
  store.stopped$.subscribe(({ _tag }) => process.exit(_tag === 'Closed' ? 0 : 1))

  const server = createServer({ requestTimeout: timeLimitMs, connectionsCheckingInterval: 1_000 }, (request, response) => {
    if (!server.listening) response.setHeader('connection', 'close')
    if (store.handle(request, response)) return // /livez and /readyz
    const [path = ''] = (request.url ?? '').split('?')
    // A visitor gets the page of the active version, however long the next one is held up.
    const file = files.get(path === '/main.js' ? `/v${store.getVersion() ?? 1}.js` : path)
    if (file === undefined) void respond(routes, request, response, () => store.activation()?._tag === 'Migrating')
    else response.setHeader('content-type', `${file.type}; charset=utf-8`).end(file.text)
  })
  await once(server.listen(PORT, HOST), 'listening')
  // The metrics tell how many seats are paid, so visitors must not reach them.
  await once(createServer(store.handleOperators).listen(PORT + 200, METRICS_HOST), 'listening')

  const hostNames = ORIGINS.map((origin) => new URL(origin).hostname)
  const pages = serveStore(store, {
    server,
    path: '/store',
    corsOrigins: ORIGINS,
    hostNames,
    authenticate: userOf,
    view,
    mayDispatch,
  }).subscribe()

  // Pages go on at another replica, and the requests in flight get their answers. Then a leader lets its mails
  // end, and hands over.
  const stop = (): void => {
    if (!server.listening) return
    pages.unsubscribe()
    server.close(() => void store.close())
    setTimeout(() => server.closeAllConnections(), timeLimitMs + 1_000)
  }
  process.on('SIGTERM', stop).on('SIGINT', stop)
  console.log(`${ID} listens on port ${PORT}, in process ${process.pid}`)
}
