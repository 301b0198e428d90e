import { forkJoin, map, type Observable, of } from 'rxjs'
import type { EtcdContext } from './context.js'
import { failure } from './status.js'

/** The answer to a health check. */
export interface ProbeAnswer {
  readonly isWell: boolean
  readonly text: string
}

/** The answer to `/health`, `/livez`, `/readyz`, or a check such as `/readyz/linearizable_read`; null elsewhere. */
export const healthAt = (context: EtcdContext, path: string, query: URLSearchParams): Observable<ProbeAnswer> | null => {
  if (path === '/health')
    return problemOf(context, query).pipe(
      map((reason) => ({ isWell: reason === '', text: JSON.stringify({ health: String(reason === ''), reason }) })),
    )
  const [, probe = '', single] = /^(\/[^/]+)(?:\/([^/]+))?$/u.exec(path) ?? []
  const names = (Object.hasOwn(probes, probe) ? probes[probe]! : []).filter((name) => single === undefined || name === single)
  return names.length === 0 ? null : probed(context, names, query)
}

/** Why this server cannot serve, in the words of etcd; an empty text if it can. */
const problemOf = (context: EtcdContext, query: URLSearchParams): Observable<string> => {
  const { isOutvoted, alarms, leader } = context.health()
  const isLocal = query.get('serializable') === 'true'
  if (isOutvoted && !query.getAll('exclude').includes('CORRUPT')) return of('ALARM CORRUPT')
  if (alarms.length > 0 && !query.getAll('exclude').includes('NOSPACE')) return of('ALARM NOSPACE')
  if (!isLocal && leader === null) return of('RAFT NO LEADER')
  return isLocal ? of('') : reading(context).pipe(map((problem) => (problem === '' ? '' : `RANGE ERROR:${problem}`)))
}

/** Asks the leader and a majority, and needs no user. */
const reading = ({ gateway, timeoutMs }: EtcdContext): Observable<string> =>
  gateway.members(timeoutMs).pipe(map(({ _tag }) => (_tag === 'Listed' ? '' : failure('Timeout').message)))

/** Emits why a server fails; an empty text if it does not. */
type Check = (context: EtcdContext) => Observable<string>

const checks = {
  data_corruption: ({ health }) => of(health().isOutvoted ? 'alarm activated: CORRUPT' : ''),
  serializable_read: () => of(''),
  linearizable_read: (context) => {
    const { leader, reason } = context.health()
    if (leader === null) return of(`${failure('NoLeader').message}${reason === null ? '' : `. ${reason}`}`)
    return reason === null ? reading(context) : of(reason)
  },
  non_learner: ({ health }) => of(health().isLearner ? 'not supported for learner' : ''),
} as const satisfies Readonly<Record<string, Check>>

/** The checks behind the probes of Kubernetes, under etcd's names. */
const probes: Readonly<Record<string, ReadonlyArray<keyof typeof checks>>> = {
  '/livez': ['serializable_read'],
  '/readyz': ['data_corruption', 'serializable_read', 'linearizable_read', 'non_learner'],
}

const probed = (context: EtcdContext, names: ReadonlyArray<keyof typeof checks>, query: URLSearchParams): Observable<ProbeAnswer> => {
  const results = names.map((name) =>
    query.getAll('exclude').includes(name)
      ? of('')
      : checks[name](context).pipe(map((problem) => (problem === '' ? `[+]${name} ok\n` : `[-]${name} failed: ${problem}\n`))),
  )
  return forkJoin(results).pipe(
    map((lines) => {
      const isWell = !lines.some((line) => line.startsWith('[-]'))
      return { isWell, text: `${isWell && !query.has('verbose') ? '' : lines.join('')}${isWell ? 'ok' : ''}\n` }
    }),
  )
}
