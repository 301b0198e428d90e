import { firstValueFrom } from 'rxjs'
import { conditionTags } from '../../src/raft/conditions.js'
import type { ReportBug } from '../base/http/bugs.js'
import { gauge, type MetricFamily, raftFamilies, toleranceFamily } from '../raft/server/metrics/metricFamilies.js'
import { prometheusText, prometheusType } from '../raft/server/metrics/prometheusText.js'
import { processText } from '../recorder/processMetrics.js'
import type { Raft } from '../raft/server/contract/raftServer.js'
import type { ReplicaHealth } from './health.js'

/** A request and a response of `node:http` or `node:http2`, by their structure. */
type Request = {
  readonly method?: string | undefined
  readonly url?: string | undefined
}
type Response = {
  readonly headersSent: boolean
  writeHead(status: number, headers: Record<string, string>): unknown
  end(body: string): unknown
}

/** Probes and metrics for the HTTP server of the application. */
export interface Probes {
  /** Its metrics in Prometheus' text format (docs/metrics.md), without those of the process. */
  metrics(): Promise<string>
  /**
   * Answers `GET /livez`, `/readyz` and `/metrics`, and returns true. For any other request it calls `next`, and
   * returns false. So it is a middleware for Express too. A probe that fails answers 500, and never throws.
   */
  readonly handle: (request: Request, response: Response, next?: () => void) => boolean
}

/** The metrics of a store's size. */
export const sizeFamilies = ({
  bytes,
  maxBytes,
}: {
  readonly bytes: number
  readonly maxBytes: number | null
}): ReadonlyArray<MetricFamily> => [
  gauge('state_bytes', 'The size of the state, as it counts for maxStateBytes.', bytes),
  ...(maxBytes === null ? [] : [gauge('state_max_bytes', 'The limit of that size.', maxBytes)]),
]

/** Each condition has a sample at all times, so that a graph shows when it began and ended. */
const conditionFamily = ({ conditions }: ReplicaHealth): MetricFamily =>
  gauge(
    'condition',
    '1 while this replica has the condition.',
    conditionTags.map((condition) => ({ labels: { condition }, value: Number(conditions.some(({ _tag }) => _tag === condition)) })),
  )

const versionFamilies = ({ version = null, activation = null }: ReplicaHealth): ReadonlyArray<MetricFamily> => {
  if (version === null) return []
  const stages = activation === null ? [] : [{ labels: { stage: activation._tag }, value: activation.version }]
  return [
    gauge('state_version', 'The active version of the store.', version),
    gauge('state_next_version', 'A version that is not active yet, by the stage of its activation.', stages),
  ]
}

export const probesOf = (
  health: () => ReplicaHealth,
  raft: Pick<Raft, 'metrics$'>,
  families: () => ReadonlyArray<MetricFamily>,
  reportBug: ReportBug,
): Probes => {
  const metrics = async (): Promise<string> => {
    const ofRaft = await firstValueFrom(raft.metrics$, { defaultValue: null })
    const now = health()
    const { isReady, voters, failureTolerance } = now
    return prometheusText([
      ...(ofRaft === null ? [] : raftFamilies(ofRaft)),
      gauge('ready', '1 while this replica serves a read promptly, and does not wait for its vote.', Number(isReady)),
      gauge('voters', 'Members that vote.', voters.length),
      toleranceFamily(failureTolerance),
      conditionFamily(now),
      ...versionFamilies(now),
      ...families(),
    ])
  }
  const handle: Probes['handle'] = ({ method, url = '' }, response, next) => {
    const send = (status: number, type: string, body: string): void => {
      if (response.headersSent) return
      response.writeHead(status, { 'content-type': type, 'cache-control': 'no-store' })
      response.end(body)
    }
    const path = method === 'GET' || method === 'HEAD' ? url.split('?', 1)[0] : null
    if (path !== '/metrics' && path !== '/livez' && path !== '/readyz') {
      next?.()
      return false
    }
    const answer = async (): Promise<void> => {
      if (path === '/metrics') send(200, prometheusType, (await metrics()) + processText())
      else {
        const now = health()
        send((path === '/livez' ? now.isLive : now.isReady) ? 200 : 503, 'application/json', `${JSON.stringify(now)}\n`)
      }
    }
    const fail = (error: unknown): void => {
      reportBug(error)
      send(500, 'text/plain', 'The replica could not answer, and its log says why.\n')
    }
    // The response itself may be broken, and an unhandled rejection would end the application.
    answer().catch(fail).catch(reportBug)
    return true
  }
  return { metrics, handle }
}
