// A replica of a scan, for scans.ts. `BUILD` is the folder of a build of rxraft, from 0.5.0 on.
import { randomUUID } from 'node:crypto'
import { createRequire } from 'node:module'
import { join } from 'node:path'
import process from 'node:process'
import { serveRoutes } from '../cluster/routes.mjs'

const { BUILD, ID, PEERS, PORT, VERSION, ELECTION_TIMEOUT_MS } = process.env
const load = createRequire(join(BUILD, 'package.json'))
const { scanMachine } = load('rxraft')
const { openRaft } = load('rxraft/node')
const { defer, firstValueFrom, retry } = load('rxjs')

// A count for each key. Version 2 also has a total, in a new field of the seed.
const seed = { counts: {}, lastIds: {}, ...(VERSION === '2' && { total: 0 }) }
const raise = (state, { key, id, isRetry }) => {
  // Only a retry is compared with the last id, so a command that the library repeats still counts twice.
  if (isRetry && state.lastIds[key] === id) return
  state.lastIds[key] = id
  state.counts[key] = (state.counts[key] ?? 0) + 1
  if (VERSION === '2') state.total++
}

const [min, max] = ELECTION_TIMEOUT_MS.split('-').map(Number)
const raft = await openRaft({
  id: ID,
  peers: PEERS,
  data: ID,
  stateMachine: scanMachine(raise, seed, { result: ({ counts }, { key }) => counts[key] }),
  electionTimeoutMs: { min, max },
  snapshots: { everyEntries: 100 },
})
raft.stopped$.subscribe(({ _tag }) => process.exit(_tag === 'Closed' ? 0 : 1))

/** A scan leaves it to the program to repeat a call that has met a change of the leader (docs/scan.md). */
const withRetries = (call) => {
  let tries = 0
  return firstValueFrom(defer(() => call(tries++ > 0).result()).pipe(retry({ count: 100, delay: 100 })))
}

const readState = () => withRetries(() => raft.readValue())

const routes = {
  raise: (key, id = randomUUID()) => withRetries((isRetry) => raft.propose({ key, id, isRetry })),
  read: async (key) => (await readState()).counts[key] ?? 0,
  state: readState,
  transfer: (id) => raft.transferLeadership(id).result(),
  status: async () => ({ ...raft.health(), clusterVersion: (await firstValueFrom(raft.metrics$)).clusterVersion }),
}
const server = serveRoutes(routes, PORT)

process.once('SIGTERM', () => {
  server.close()
  raft.close()
})
