import { interval, map, merge, type Observable, scan, startWith, type Subscription, throttleTime } from 'rxjs'
import type { Io } from '../io.js'
import { isEndingKey, keysOf } from './keys.js'
import { lines } from './lines.js'
import { Log } from './log.js'
import { type LogFormat, logLine } from './logLine.js'
import { type Beginning, initialView } from './model.js'
import { reduce, type ViewEvent } from './reduce.js'
import { Screen } from './screen.js'

export interface Showing {
  readonly io: Io
  /** Events go to stderr, so that the last line is the only one on stdout. */
  readonly json: boolean
  /** The form of the log. If it is given, a terminal too gets lines, not the live view. */
  readonly log?: LogFormat | undefined
  /** Emits when the user presses the key for it. */
  readonly interrupt: () => void
  /** Gets any other key. */
  readonly onKey: (key: string) => void
}

/** The shortest time between two frames. */
const frameMs = 100

/**
 * Shows the servers. In a terminal it is a live view; elsewhere it prints the addresses for clients and a line for each
 * event. Ends when unsubscribed.
 */
export const show = (events$: Observable<ViewEvent>, beginning: Beginning, showing: Showing): Subscription =>
  showing.io.stdout.isTTY && !showing.json && showing.log === undefined
    ? showView(events$, beginning, showing)
    : showLines(events$, beginning, showing)

const showView = (
  events$: Observable<ViewEvent>,
  beginning: Beginning,
  { io: { env, stdin, stdout }, interrupt, onKey }: Showing,
): Subscription => {
  const second$ = interval(1_000).pipe(map((): ViewEvent => ({ _tag: 'Second', at: Date.now() })))
  const first = initialView(beginning)
  const view$ = merge(events$, second$).pipe(
    scan(reduce, first),
    startWith(first),
    throttleTime(frameMs, undefined, { leading: true, trailing: true }),
  )
  const screen = new Screen(stdout, !env['NO_COLOR'])
  const shown = screen.shown(view$).subscribe()
  if (stdin.isTTY) shown.add(keysOf(stdin, screen.close).subscribe((key) => (isEndingKey(key) ? interrupt() : onKey(key))))
  return shown
}

const showLines = (events$: Observable<ViewEvent>, beginning: Beginning, { io, json, log: format = 'text' }: Showing): Subscription => {
  const { title, hint, dashboard, servers, at } = beginning
  const out = json ? io.stderr : io.stdout
  const note = (text: string): string => logLine('json', { at: Date.now(), server: servers[0]?.server ?? '', severity: 'Bad', text })
  const log = new Log(out, format === 'json' ? { note } : {})
  if (format === 'json') {
    for (const { server, endpoint } of servers)
      log.write(logLine('json', { at, server, severity: 'Plain', text: `takes requests at ${endpoint}` }))
  } else {
    const endpoints = servers.map(({ server, endpoint }) => `${server} takes requests at ${endpoint}\n`)
    log.write(`rxraft  ${title}\n${endpoints.join('')}${dashboard === undefined ? '' : `dashboard: ${dashboard}\n`}try: ${hint}\n`)
  }
  return lines(events$, format).subscribe((line) => log.write(line))
}
