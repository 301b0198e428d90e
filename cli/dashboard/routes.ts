import * as t from 'io-ts'
import { defer, finalize, of } from 'rxjs'
import { InvalidOption } from '../../src/options/invalidOption.js'
import { json, problem } from '../../streams/base/http/answer.js'
import type { Path, SearchEvent } from '../../streams/replica/admin/dashboard.js'
import { parsePosition } from '../../streams/products/store/archive/moments.js'
import { decoded } from '../client/memberLines.js'
import type { Io } from '../io.js'
import { newestFirst } from '../replicas/status.js'
import type { Feed } from './feed.js'
import { type Knowledge, overviewOf } from './overview.js'
import { createReader, rangeIn } from './reads.js'
import { type Order, searchInWorker } from './searches.js'
import type { Route } from './server.js'

const findsPerSearch = 25
const logFollowersMs = 60_000

export interface Sources {
  readonly knowledge: () => Knowledge
  readonly feed: Feed
  /** Keeps the feed running for a while. */
  readonly onVisit: () => void
  readonly archive: Pick<Order, 'place' | 'history' | 'showsPayloads'> | null
  readonly env: Io['env']
  readonly log: (line: string) => void
}

/** All that a page can ask. No route passes a request of the page on to a replica. */
export const routesOf = (sources: Sources): ReadonlyMap<string, Route> =>
  new Map(Object.entries({ overview, commands, state, history }).map(([name, route]) => [`api/${name}`, route(sources)]))

const overview =
  ({ knowledge, feed, archive, onVisit }: Sources): Route =>
  () => {
    onVisit()
    return json(200, overviewOf(knowledge(), archive !== null, feed.lastThrows))
  }

/** A page asks each second, so the log names each visitor once a minute. */
const commands = ({ feed, onVisit, log }: Sources): Route => {
  const logged = new Set<string>()
  return ({ query, visitor }) => {
    onVisit()
    if (!logged.has(visitor)) {
      log(`${visitor} follows the commands`)
      logged.add(visitor)
      setTimeout(() => logged.delete(visitor), logFollowersMs).unref()
    }
    return json(200, feed.read(query.get('filter') ?? '', Number(query.get('after')) || 0))
  }
}

const pathIn = (query: URLSearchParams): Path => {
  const path = decoded(t.array(t.string), query.get('path') ?? '[]')
  if (path === null) throw new InvalidOption('path', 'must be a list of keys in JSON, such as ["box","bookings","b17"]')
  return path
}

const state = ({ knowledge, log }: Sources): Route => {
  const read = createReader(() => knowledge().latest)
  return ({ query, visitor, signal }) => {
    const path = pathIn(query)
    const range = rangeIn(query)
    log(`${visitor} reads ${JSON.stringify({ path, ...range })}`)
    return read(path, range, signal)
  }
}

const busy: SearchEvent = { _tag: 'Failed', message: 'Another search is running. Wait for its end, or cancel it in its tab.' }

/** A search holds a whole state in memory, so only one runs at a time. It ends when its page hangs up. */
const history = ({ archive, knowledge, env, log }: Sources): Route => {
  let isSearching = false
  return ({ query, visitor }) => {
    if (archive === null) return problem(404, 'NoArchive', 'Start `rxraft dashboard` with --archive to see the history of a row.')
    const path = pathIn(query)
    const before = query.get('before')
    if (before !== null) parsePosition('before', before)
    const written = newestFirst(knowledge().answered?.members ?? []).flatMap((status) => status.archive?.history ?? [])
    const order = { ...archive, history: archive.history ?? written[0], path, before, maxFinds: findsPerSearch }
    return defer(() => {
      if (isSearching) return of(busy)
      isSearching = true
      log(`${visitor} reads the history of ${JSON.stringify(path)}`)
      return searchInWorker(order, env).pipe(finalize(() => (isSearching = false)))
    })
  }
}
