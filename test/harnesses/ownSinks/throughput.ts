import { join } from 'node:path'
import { connect } from '@nats-io/transport-node'
import { answer, leaderAmong, scanMachine } from 'rxraft'
import { openRaft } from 'rxraft/node'
import { firstValueFrom, lastValueFrom } from 'rxjs'
import { natsNetwork } from '../../../examples/own-sinks/natsNetwork.js'
import { postgresStorage } from '../../../examples/own-sinks/postgresStorage.js'
import type { Nats, Postgres } from './services.js'

export interface Bench {
  readonly nats: Nats
  readonly postgres: Postgres
  readonly secret: string
  readonly root: string
  readonly ports: ReadonlyArray<number>
}

const ids = ['n1', 'n2', 'n3']
const clientCounts = [1, 64, 1_024]
const roundMs = 2_000
const command = 'x'.repeat(100)
const stateMachine = scanMachine((_: number, { length }: string) => answer(length), 0)

/** Commands a second of three replicas in this process, for each number of clients: the median of three rounds. */
const measure = async (
  { nats, postgres, secret, root, ports }: Bench,
  hasNats: boolean,
  hasPostgres: boolean,
): Promise<ReadonlyArray<number>> => {
  const connections = await Promise.all(ids.map(() => connect({ servers: nats.address })))
  const peers = hasNats ? ids : ids.map((id, i) => `${id}=127.0.0.1:${ports[i]!}`)
  const open = async (id: string, i: number) => {
    const network = hasNats ? natsNetwork(connections[i]!, id, secret) : undefined
    const kept = hasPostgres ? { storage: postgresStorage(await postgres.renew(id)) } : { data: join(root, `${id}-${hasNats}`) }
    const calm = { log: null, recorderBytes: 0, electionTimeoutMs: { min: 2_000, max: 3_000 } }
    return openRaft({ id, peers, secret, mayFound: true, network, ...kept, ...calm, stateMachine })
  }
  const servers = await Promise.all(ids.map(open))
  const leader = await firstValueFrom(leaderAmong(servers))
  const round = async (clients: number): Promise<number> => {
    const began = performance.now()
    let count = 0
    const client = async (): Promise<void> => {
      for (; performance.now() - began < roundMs; count++) await leader.propose(command).result()
    }
    await Promise.all(Array.from({ length: clients }, client))
    return Math.round((1_000 * count) / (performance.now() - began))
  }
  await round(64) // It warms up.
  const medians: number[] = []
  for (const clients of clientCounts)
    medians.push([await round(clients), await round(clients), await round(clients)].sort((a, b) => a - b)[1]!)
  for (const server of servers) await lastValueFrom(server.close())
  for (const connection of connections) await connection.close()
  return medians
}

/** Prints the table of docs/performance.md. */
export const printThroughput = async (bench: Bench): Promise<void> => {
  console.log(`| network | storage | ${clientCounts.map((count) => `${count} in flight`).join(' | ')} |`)
  for (const hasPostgres of [false, true])
    for (const hasNats of [false, true]) {
      const figures = (await measure(bench, hasNats, hasPostgres)).map((figure) => figure.toLocaleString('en'))
      console.log(`| ${hasNats ? 'NATS' : 'TCP'} | ${hasPostgres ? 'PostgreSQL' : 'disk'} | ${figures.join(' | ')} |`)
    }
}
