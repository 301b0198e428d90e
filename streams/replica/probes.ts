import { firstValueFrom, identity } from 'rxjs'
import { conditionTags } from '../../src/raft/conditions.js'
import { bugReporter } from '../base/http/bugs.js'
import { gauge, type MetricFamily, raftFamilies, toleranceFamily } from '../server/metrics/metricFamilies.js'
import { prometheusText, prometheusType } from '../server/metrics/prometheusText.js'
import { processText } from './recorder/processMetrics.js'
import type { Raft } from '../server/contract/raftServer.js'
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

/** Probes for the HTTP server of the application, and metrics for a port that only its operators reach. */
export interface Probes {
  /** Its metrics in Prometheus' text format (docs/api/metrics.md), without those of the process. */
  metrics(): Promise<string>
  /**
   * Answers `GET /livez` and `/readyz` with `isLive` and `isReady`, and returns true. Anybody may see that. For any
   * other request it calls `next`, and returns false. So it is a middleware for Express too. It never throws.
   */
  readonly handle: (request: Request, response: Response, next?: () => void) => boolean
  /**
   * Answers `GET /metrics`, and both probes with the whole health. These tell the addresses of peers and how often each
   * command runs, and need no login. So serve them at a port of their own, which visitors cannot reach. Any other
   * request gets a 404, unless there is a `next`.
   *
   * @example
   * createServer(store.handleOperators).listen(9464)
   */
  readonly handleOperators: (request: Request, response: Response, next?: () => void) => void
}

/** Each condition has a sample at all times, so that a graph shows when it began and ended. */
const conditionFamily = ({ conditions }: ReplicaHealth): MetricFamily =>
  gauge(
    'condition',
    '1 while this replica has the condition.',
    conditionTags.map((condition) => ({ labels: { condition }, value: Number(conditions.some(({ _tag }) => _tag === condition)) })),
  )

export const probesOf = (
  health: () => ReplicaHealth,
  raft: Pick<Raft, 'metrics$'>,
  families: () => ReadonlyArray<MetricFamily>,
  warn: (message: string) => void,
): Probes => {
  const reportBug = bugReporter(warn)
  let isAdviceDue = true
  const metrics = async (): Promise<string> => {
    isAdviceDue = false
    const ofRaft = await firstValueFrom(raft.metrics$, { defaultValue: null })
    const now = health()
    const { isReady, voters, failureTolerance } = now
    return prometheusText([
      ...(ofRaft === null ? [] : raftFamilies(ofRaft)),
      gauge('ready', '1 while this replica serves a read promptly, and does not wait for its vote.', Number(isReady)),
      gauge('voters', 'Members that vote.', voters.length),
      toleranceFamily(failureTolerance),
      conditionFamily(now),
      ...families(),
    ])
  }
  const probe = (path: Probe, body: (now: ReplicaHealth) => object): Answer => {
    const now = health()
    return [(path === '/livez' ? now.isLive : now.isReady) ? 200 : 503, 'application/json', `${JSON.stringify(body(now))}\n`]
  }
  const respond = (response: Response, answer: () => Answer | Promise<Answer>): void => {
    const fail = (error: unknown): Answer => {
      reportBug(error)
      return [500, 'text/plain', 'The replica could not answer, and its log says why.\n']
    }
    // The response itself may be broken, and an unhandled rejection would end the application.
    Promise.try(answer)
      .catch(fail)
      .then((given) => send(response, given))
      .catch(reportBug)
  }
  return {
    metrics,
    handle: (request, response, next) => {
      const path = pathOf(request)
      if (path === '/metrics' && isAdviceDue) {
        isAdviceDue = false
        warn(metricsAdvice)
      }
      if (isProbe(path)) respond(response, () => probe(path, ({ isLive, isReady }) => ({ isLive, isReady })))
      else next?.()
      return isProbe(path)
    },
    handleOperators: (request, response, next) => {
      const path = pathOf(request)
      if (isProbe(path)) respond(response, () => probe(path, identity))
      else if (path === '/metrics') respond(response, async () => [200, prometheusType, (await metrics()) + processText()])
      else if (next === undefined) respond(response, () => [404, 'text/plain', 'Ask for /metrics, /livez or /readyz.\n'])
      else next()
    },
  }
}

type Answer = readonly [status: number, type: string, body: string]
type Probe = '/livez' | '/readyz'

const metricsAdvice =
  '`handle` does not serve /metrics, because visitors reach it. For Prometheus, add `createServer(replica.handleOperators).listen(9464)`.'

const isProbe = (path: string | undefined): path is Probe => path === '/livez' || path === '/readyz'

const pathOf = ({ method, url = '' }: Request): string | undefined =>
  method === 'GET' || method === 'HEAD' ? url.split('?', 1)[0] : undefined

const send = (response: Response, [status, type, body]: Answer): void => {
  if (response.headersSent) return
  response.writeHead(status, { 'content-type': type, 'cache-control': 'no-store' })
  response.end(body)
}
