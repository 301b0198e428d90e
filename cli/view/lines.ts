import { EMPTY, map, mergeMap, type Observable } from 'rxjs'
import type { Happened } from '../../streams/products/kv/dashboard/event.js'
import { type LogFormat, logLine } from './logLine.js'
import type { ViewEvent } from './reduce.js'

/** The time after which a line is printed again although nothing has changed. */
const againMs = 60_000
/** The most times that a line is printed within that time: a server may come and go many times a second. */
const maxTimes = 10
/** The most lines that are remembered for this. Beyond it all are forgotten, and so printed again. */
const maxRemembered = 1_000

/** The events as lines, for use without a terminal: a log for grep. */
export const lines = (events$: Observable<ViewEvent>, format: LogFormat = 'text'): Observable<string> => {
  const printed = new Map<string, { readonly since: number; readonly times: number }>()
  const last = new Map<string, string>()
  const isNew = ({ at, server, text }: Happened): boolean => {
    const name = `${server} ${text}`
    const { since, times } = printed.get(name) ?? { since: at, times: 0 }
    const isRecent = times > 0 && at - since < againMs
    if (isRecent && (last.get(server) === text || times >= maxTimes)) return false
    if (printed.size >= maxRemembered) printed.clear()
    printed.set(name, isRecent ? { since, times: times + 1 } : { since: at, times: 1 })
    last.set(server, text)
    return true
  }
  return events$.pipe(
    mergeMap((event) => (event._tag === 'Happened' && isNew(event) ? [event] : EMPTY)),
    map((happened) => logLine(format, happened)),
  )
}
