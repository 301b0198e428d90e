// A counter that survives a machine, and a job that runs on one replica. Every replica runs this file.
//   ID=n1 PEERS=local DATA=./data node app.mjs
import { createServer } from 'node:http'
import { resolve } from 'node:path'
import process from 'node:process'
import { setTimeout } from 'node:timers'
import { interval } from 'rxjs'
import { directorySink, openStore } from 'rxraft/node'
import { slice } from 'rxraft/store'
import { z } from 'zod'

const counter = slice({ name: 'counter', initial: 0, reducers: (reducer) => ({ added: reducer(z.number(), (sum, n) => sum + n) }) })

const { ID, PEERS, SECRET, DATA, ARCHIVE } = process.env
const store = await openStore({
  id: ID,
  peers: PEERS,
  secret: SECRET,
  data: DATA,
  maxStateBytes: 64 * 2 ** 20,
  // The archive can bring back any moment of the last week. Keep it on another disk, or in a bucket with `s3Sink`.
  archive: { sink: directorySink(ARCHIVE ?? `${resolve(DATA ?? 'data')}-archive`) },
  slices: { counter },
})

store.singleton('report', () => interval(1_000)).subscribe(() => console.log(`${ID} reports: ${store.getState().counter}`))

const answer = async ({ method, headers }) => {
  const signal = AbortSignal.timeout(5_000) // without a majority, a request would wait for ever
  if (method !== 'POST') return store.read((state) => state.counter, { signal })
  await store.dispatch(counter.added(1), { idempotencyKey: headers['idempotency-key'], signal }).outcome()
  return store.getState().counter
}

const server = createServer(async (req, res) => {
  if (store.handle(req, res)) return // /livez and /readyz
  const [status, text] = await answer(req).then(
    (count) => [200, count],
    (error) => [error.mayRepeat ? 503 : 500, error.message], // 500: without a key, a repeat could count twice
  )
  res.writeHead(status, server.listening ? {} : { connection: 'close' }).end(`${text}\n`)
}).listen(3000)

// The metrics, and why a replica is not ready. They need no login, so visitors must not reach this port.
createServer(store.handleOperators).listen(9464)

// The requests in flight get six seconds for their answers. Then a leader hands over.
const stop = () => {
  server.close(() => store.close())
  setTimeout(() => server.closeAllConnections(), 6_000)
}
process.once('SIGTERM', stop).once('SIGINT', stop)

// A replica also stops by itself, for example when its disk fails. It logs why, and the platform starts it again.
store.stopped$.subscribe(({ _tag }) => process.exit(_tag === 'Closed' ? 0 : 1))
