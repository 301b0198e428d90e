import { type HttpAnswer, problem } from '../../../base/http/answer.js'
import { splitUrl } from '../url.js'
import { onBackup } from './backup.js'
import { onBatch } from './batch.js'
import { onFollow, onPage } from './dashboard.js'
import { onAppend, onDelete, onGet, onPut, onRange, onSession } from './keys.js'
import { onLease } from './leases.js'
import { membersNow, onChangeMembers } from './members.js'
import { partsNow } from './router/parts.js'
import { healthyOf, liveOf, readyOf } from './ready.js'
import { noSuchPath } from './refused.js'
import { answerWith, type Route } from './route.js'
import { onRearrange, shardsNow } from './shards.js'
import { metricsOf, statusOf } from './status.js'
import { onSteps } from './steps.js'
import { onTransfer } from './transfer.js'
import { onTxn } from './txn.js'
import { authStatus, listAuth, onChangeAuth, onLogIn } from './users.js'
import { onWatch } from './watch.js'

/** Everything that a client may ask over HTTP (docs/kv/http.md). */
export const routes: ReadonlyArray<Route> = [
  { method: 'GET', path: '/v1/kv/*', right: 'read', isLastCheck: 'stale', answer: onGet },
  { method: 'PUT', path: '/v1/kv/*', right: 'write', answer: onPut },
  { method: 'DELETE', path: '/v1/kv/*', right: 'write', answer: onDelete },
  { method: 'POST', path: '/v1/kv/*/append', right: 'write', answer: onAppend },
  { method: 'GET', path: '/v1/kv', right: 'read', isLastCheck: 'stale', answer: onRange },
  { method: 'GET', path: '/v1/watch', right: 'read', isLastCheck: true, isStream: true, answer: onWatch },
  { method: 'POST', path: '/v1/session', right: 'write', answer: onSession },
  // In these two routes, the commands decide which rights are needed.
  { method: 'POST', path: '/v1/txn', right: 'Identity', answer: onTxn },
  { method: 'POST', path: '/v1/batch', right: 'Identity', isLastCheck: 'stale', answer: onBatch },

  { method: 'GET', path: '/v1/leases/*', right: 'read', answer: onLease('GET') },
  { method: 'PUT', path: '/v1/leases/*', right: 'write', answer: onLease('PUT') },
  { method: 'POST', path: '/v1/leases/*', right: 'write', answer: onLease('POST') },
  { method: 'DELETE', path: '/v1/leases/*', right: 'write', answer: onLease('DELETE') },

  { method: 'GET', path: '/v1/members', right: 'read', answer: answerWith(membersNow) },
  { method: 'POST', path: '/v1/members', right: 'operate', isLastCheck: true, answer: onChangeMembers },
  { method: 'POST', path: '/v1/transfer', right: 'operate', isLastCheck: true, answer: onTransfer },
  { method: 'GET', path: '/v1/backup', right: 'read', isLastCheck: true, answer: onBackup },

  { method: 'POST', path: '/v1/login', right: null, answer: onLogIn },
  { method: 'GET', path: '/v1/auth', right: null, answer: answerWith(authStatus) },
  { method: 'POST', path: '/v1/auth', right: 'operate', answer: onChangeAuth },
  // Each user may see itself.
  { method: 'GET', path: '/v1/users', right: 'Identity', answer: answerWith(listAuth('users')) },
  { method: 'GET', path: '/v1/roles', right: 'Identity', answer: answerWith(listAuth('roles')) },

  // A machine of a sharded store alone has these (docs/kv/shards.md).
  { method: 'GET', path: '/v1/parts', right: 'Identity', isLocal: true, answer: answerWith(partsNow) },
  { method: 'GET', path: '/v1/shards', right: 'read', isLastCheck: true, answer: answerWith(shardsNow) },
  { method: 'POST', path: '/v1/shards', right: 'operate', isLastCheck: true, answer: onRearrange },

  { method: 'GET', path: '/v1/status', right: 'read', isLocal: true, answer: answerWith(statusOf) },
  { method: 'GET', path: '/v1/steps', right: 'operate', isLocal: true, answer: onSteps },
  { method: 'GET', path: '/metrics', right: 'read', isLocal: true, answer: answerWith(metricsOf) },
  { method: 'GET', path: '/healthz', right: null, answer: answerWith(healthyOf) },
  { method: 'GET', path: '/livez', right: null, answer: answerWith(liveOf) },
  { method: 'GET', path: '/readyz', right: null, answer: answerWith(readyOf) },

  { method: 'GET', path: '/v1/dashboard', right: 'read', isLocal: true, isStream: true, answer: onFollow },
  { method: 'GET', path: '/', right: null, answer: onPage('index.html') },
  { method: 'GET', path: '/main.js', right: null, answer: onPage('main.js') },
  { method: 'GET', path: '/main.css', right: null, answer: onPage('main.css') },
  { method: 'GET', path: '/LICENSES.txt', right: null, answer: onPage('LICENSES.txt') },
]

const byPath = new Map<string, Route[]>()
for (const route of routes) byPath.set(route.path, [...(byPath.get(route.path) ?? []), route])

/** The path of a route with a name in it: `/v1/kv/a` is `/v1/kv/*`. */
const named = /^(\/v1\/(?:kv|leases)\/)([^/]*)/

export interface Found {
  readonly route: Route
  readonly name: string
  readonly query: string
}

/** The route for a method and a URL, or the answer if there is none. */
export const routeOf = (method: string, url: string): Found | HttpAnswer => {
  const { path, query } = splitUrl(url)
  const name = named.exec(path)?.[2] ?? ''
  const here = byPath.get(path.replace(named, '$1*'))
  if (here === undefined) return path.startsWith('/v1/kv/') ? slashInKey : noSuchPath
  const route = here.find((one) => one.method === (method === 'HEAD' ? 'GET' : method))
  return route === undefined ? notAllowed(here) : { route, name, query }
}

const slashInKey = problem(400, 'BadKey', 'The key has a slash: write it as %2F, so that it is told from the path.')

const notAllowed = (here: ReadonlyArray<Route>): HttpAnswer => {
  const allow = here.map(({ method }) => (method === 'GET' ? 'GET, HEAD' : method)).join(', ')
  return problem(405, 'MethodNotAllowed', `This path takes ${allow}: use one of them.`, { allow })
}
