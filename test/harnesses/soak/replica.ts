import { createServer, type IncomingMessage, type ServerResponse } from 'node:http'
import { createRequire } from 'node:module'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import type { Observable } from 'rxjs'
import type * as Index from '../../../streams/index.js'
import type * as Node from '../../../streams/node.js'
import type * as Store from '../../../streams/store.js'
import type * as Ws from '../../../streams/ws.js'
import { appOf } from './app.js'

/* One replica of a scan or a store, for run.ts. It has three routes of the key/value service, for the same load. */

const [build, kind, id, peers, port] = process.argv.slice(2) as [string, string, string, string, string]
const load = createRequire(join(build, 'package.json'))
const { openRaft, openStore } = load('rxraft/node') as typeof Node
const options = { id, peers, data: id, log: null, snapshots: { everyEntries: 200 } }
const http = createServer()

interface Service {
  readonly replica: Node.Replica & AsyncDisposable
  readonly write: (key: string, text: string) => Promise<unknown>
  readonly read: (key: string) => Promise<unknown>
  readonly follow: () => Observable<{ readonly position: string }>
}

const openScan = async (): Promise<Service> => {
  const write = (notes: Record<string, string>, [key, text]: [string, string]): void => void (notes[key] = text)
  const replica = await openRaft({ ...options, stateMachine: (load('rxraft') as typeof Index).scanMachine(write, {}) })
  return {
    replica,
    write: (key, text) => replica.propose([key, text]).result(),
    read: async (key) => (await replica.readValue().result())[key],
    follow: () => replica.outcomes({ fromNow: true }),
  }
}

const openNotes = async (): Promise<Service> => {
  const { notes, slices, queries } = appOf(load('rxraft/store') as typeof Store)
  const replica = await openStore({ ...options, slices })
  const access = { authenticate: (token: unknown) => String(token), view: () => ({}), mayDispatch: () => true }
  ;(load('rxraft/ws') as typeof Ws).serveStore(replica, { server: http, queries, ...access }).subscribe()
  return {
    replica,
    write: (key, text) => replica.dispatch(notes.written([key, text])).result(),
    read: (key) => replica.query(queries.note, key),
    follow: () => replica.changes({ fromNow: true }),
  }
}

const { replica, write, read, follow } = await (kind === 'scan' ? openScan() : openNotes())

const answer = async (request: IncomingMessage, response: ServerResponse): Promise<void> => {
  const [, , route, key = ''] = request.url!.split(/[/?]/)
  if (route === 'watch') {
    const reader = follow().subscribe({ next: ({ position }) => response.write(`${position}\n`), error: () => response.end() })
    response.on('close', () => reader.unsubscribe())
  } else if (request.method === 'PUT') await write(key, await text(request)).then(() => response.end())
  else response.end(JSON.stringify(await read(key)))
}

http.on('request', (request, response) => {
  replica.handleOperators(request, response, () => void answer(request, response).catch(() => response.writeHead(503).end()))
})
http.listen(Number(port), '127.0.0.1')

// One reader stays, and keeps up.
follow().subscribe()

// The process ends by itself, unless the closed replica has left a timer or a socket behind.
process.once('SIGTERM', () => {
  http.close().closeAllConnections()
  void replica[Symbol.asyncDispose]()
})
