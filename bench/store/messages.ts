import { table } from '../report.js'
import { startFloor } from './floor.js'
import { ask } from './front.js'
import { startReplicas } from './replicas.js'
import { ratio, type RoundsOptions } from './rounds.js'
import { startScan } from './scan.js'
import { type Service, type Started, withServices } from './service.js'
import type { Traffic } from './traffic.js'
import { workloads } from './workloads.js'

/* What a request costs three replicas if it shares nothing with other requests. It needs a quiet machine. */

type Cost = Traffic & { readonly calls: number }
type Counts = Readonly<Record<string, Cost>>

export const countMessages = ({ seconds }: Pick<RoundsOptions, 'seconds'>): Promise<Counts> =>
  withServices<Started, Counts>({ rxraft: startReplicas(), scan: startScan(), floor: startFloor }, 1_000, async (services) => {
    const counts: Record<string, Cost> = {}
    for (const service of services) {
      // The calls come first, because the counting of messages adds calls.
      const cost = { calls: await countCalls(service, seconds), ...(await countPerRequest(service, seconds)) }
      table(`messages: a request of one client at ${service.name}`, cost, '')
      counts[service.name] = cost
    }
    return counts
  })

const countCalls = async ({ ports, rows, turn }: Service, seconds: number): Promise<number> => {
  await Promise.all(ports.map((port) => ask(port, 'startCalls')))
  const { answered } = await turn(workloads.row(rows), 1, seconds)
  const calls = await Promise.all(ports.map((port) => ask<number>(port, 'stopCalls')))
  return Math.round(calls.reduce((sum, count) => sum + count) / answered)
}

const countPerRequest = async ({ ports, rows, turn }: Service, seconds: number): Promise<Traffic> => {
  const readTraffic = (): Promise<ReadonlyArray<Traffic>> => Promise.all(ports.map((port) => ask<Traffic>(port, 'traffic')))
  await turn(workloads.row(rows), 1, seconds)
  await readTraffic()
  const { answered } = await turn(workloads.row(rows), 1, seconds)
  const replicas = await readTraffic()
  const total = (name: keyof Traffic): number => replicas.reduce((sum, traffic) => sum + traffic[name], 0)
  return { messages: ratio(total('messages'), answered), immediates: ratio(total('immediates'), answered) }
}
