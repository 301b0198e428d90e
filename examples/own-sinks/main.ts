import { createServer, type IncomingMessage, type ServerResponse } from 'node:http'
import { text } from 'node:stream/consumers'
import { pipeline } from 'node:stream/promises'
import { answer, isCallError, scanMachine } from 'rxraft'
import { openRaft } from 'rxraft/node'
import { connectNats, natsNetwork } from './natsNetwork.ts'
import { postgresStorage } from './postgresStorage.ts'

/*
 * A replica that talks only through NATS, and keeps its log only in PostgreSQL. Start three, each with its own ID,
 * DATABASE, PORT and LISTEN, and with the same NATS and SECRET. Then run `rxraft found --replicas LISTEN` once.
 *
 *   PUT /NAME    stores the length of a note     GET /    all lengths     GET /backup, /readyz, /metrics
 */
const { ID = 'n1', NATS = '127.0.0.1:4222', DATABASE = `postgres://127.0.0.1/${ID}`, PORT = '8080', LISTEN, SECRET } = process.env

const noted = (lengths: Record<string, number>, { name, note }: { name: string; note: string }) => answer((lengths[name] = note.length))

const nats = await connectNats(NATS)
const server = await openRaft({
  id: ID,
  peers: 'n1,n2,n3',
  listen: LISTEN,
  network: natsNetwork(nats, ID, SECRET),
  storage: postgresStorage(DATABASE),
  stateMachine: scanMachine(noted, {}),
})
// A supervisor starts it again, as after a restart of its database.
server.stopped$.subscribe(() => setImmediate(() => process.exit(1)))

const resultOf = async (request: IncomingMessage): Promise<unknown> =>
  request.method === 'PUT' ? server.propose({ name: request.url!, note: await text(request) }).result() : server.readValue().result()

const serve = (request: IncomingMessage, response: ServerResponse): void => {
  if (request.url === '/backup') return void pipeline(server.backup(), response).catch(console.error)
  resultOf(request).then(
    (result) => response.end(JSON.stringify(result)),
    (error: unknown) => response.writeHead(isCallError(error) && error.mayRepeat ? 503 : 500).end(String(error)),
  )
}

// This port has the backup and the metrics, and no login. So visitors must not reach it.
const http = createServer((request, response) => server.handleOperators(request, response, () => serve(request, response)))
http.listen(Number(PORT), '127.0.0.1', () => console.log(`${ID} serves at port ${PORT}.`))
