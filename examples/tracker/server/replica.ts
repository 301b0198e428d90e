import { once } from 'node:events'
import { createServer } from 'node:http'
import { resolve } from 'node:path'
import { unescape } from 'node:querystring'
import { directorySink, openStore } from 'rxraft/node'
import { serveStore } from 'rxraft/ws'
import { app } from '../app.ts'
import { access } from './access.ts'
import { pageFiles } from './files.ts'

/* One replica: the store, a public port for the page, its WebSocket and the probes, and a private one for metrics. */

const { ID = 'dev', PEERS = 'local', SECRET, DATA = `data/${ID}`, HOST = '127.0.0.1', PORT = '8081', ORIGINS } = process.env
const { METRICS_HOST = '127.0.0.1', METRICS_PORT = Number(PORT) + 200 } = process.env
const origins = ORIGINS?.split(',') ?? []
const files = await pageFiles('dist', origins)

// The archive can bring back any moment of the last week. Keep it on another disk, or in a bucket with `s3Sink`.
const archiveDirectory = process.env['ARCHIVE'] ?? `${resolve(DATA)}-archive`
const archive = { sink: directorySink(archiveDirectory) }
// package.json gives Node a heap of six times this limit. Raise both together.
const maxStateBytes = 256 * 2 ** 20
const store = await openStore({
  ...app,
  archive,
  maxStateBytes,
  id: ID,
  peers: PEERS,
  secret: SECRET,
  data: DATA,
})
// A replica also stops by itself, for example when its disk fails. It logs why, and the platform starts it again.
store.stopped$.subscribe(({ _tag }) => process.exit(_tag === 'Closed' ? 0 : 1))

const server = createServer((request, response) => {
  if (store.handle(request, response)) return // /livez and /readyz
  const file = files.get(unescape(request.url?.split('?')[0] ?? ''))
  if (file === undefined) response.writeHead(404).end('There is no such file. `npm run build` makes the page.\n')
  else response.writeHead(200, { 'content-type': file.type }).end(file.body)
})
await once(server.listen(Number(PORT), HOST), 'listening')

// The metrics tell how much each feature is used, so visitors must not reach them.
await once(createServer(store.handleOperators).listen(Number(METRICS_PORT), METRICS_HOST), 'listening')

const hostNames = origins.map((origin) => new URL(origin).hostname)
const corsOrigins = origins.flatMap((origin) => [origin, origin.replace('//127.0.0.1:', '//localhost:')])
serveStore(store, { ...access, server, path: '/store', corsOrigins, hostNames }).subscribe()

// The pages get the last change and go on at another replica, and a leader hands over.
const stop = (): void => void store.close()
process.on('SIGTERM', stop).on('SIGINT', stop)
console.log(`${ID} listens on http://${HOST}:${PORT}, in process ${process.pid}`)
console.log(`${ID} has its metrics at http://${METRICS_HOST}:${METRICS_PORT}/metrics`)
const replicas = PEERS === 'local' ? `--data "${DATA}"` : `--replicas "${PEERS}"`
const secret = SECRET === undefined ? '' : 'set RXRAFT_SECRET to the SECRET, and '
console.log(`For the dashboard, ${secret}run: npx rxraft dashboard ${replicas} --archive "${archiveDirectory}"`)
