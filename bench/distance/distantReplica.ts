import { fdatasync } from 'node:fs'
import { createServer } from 'node:http'
import { json } from 'node:stream/consumers'
import * as t from 'io-ts'
import { firstValueFrom } from 'rxjs'
import { openStore } from '../../streams/node.js'
import { type FileSystem, nodeFileSystem } from '../../streams/storage/disk/fileSystem.js'
import { slice, table } from '../../streams/store.js'

/* A replica of a store with slow syncs. It answers three paths of etcd's JSON API, so one client can measure both. */

const [id, peers, data, listen, port, syncMs] = process.argv.slice(2)

const slowSyncs: Partial<FileSystem> = { O_DSYNC: 0, fdatasync: (fd, done) => void setTimeout(() => fdatasync(fd, done), Number(syncMs)) }
Object.assign(nodeFileSystem, slowSyncs)

const Row = t.type({ key: t.string, value: t.string })
type Row = t.TypeOf<typeof Row>

const rows = slice({
  name: 'rows',
  initial: table<Row>(),
  reducers: (reducer) => ({ put: reducer(Row, (all, row) => all.set(row.key, row)) }),
})
const store = await openStore({ id, peers, data, listen, log: null, slices: { rows } })

const routes: Readonly<Record<string, (row: Row) => Promise<unknown>>> = {
  '/v3/kv/put': (row) => store.dispatch(rows.put(row)).result(),
  '/v3/kv/range': ({ key }) => store.read((state) => state.rows.get(key)),
  '/v3/maintenance/status': async () => {
    const { role, currentTerm } = await firstValueFrom(store.raft.state$)
    return { header: { member_id: id }, raftTerm: currentTerm, ...(role._tag === 'Leader' && { leader: id }) }
  },
}

createServer({ keepAliveTimeout: 0 }, (request, response) => {
  json(request)
    .then((row) => routes[request.url ?? '']!(row as Row))
    .then(
      (result) => response.end(JSON.stringify(result ?? null)),
      (error: unknown) => response.writeHead(500).end(String(error)),
    )
}).listen(Number(port), '127.0.0.1')
process.on('disconnect', () => process.exit())
