import { fromEvent, map, merge, type Observable, share } from 'rxjs'
import type { ReadStream, WriteStream } from 'node:tty'

/** The process, as commands see it. */
export interface Io {
  readonly env: Readonly<Record<string, string | undefined>>
  readonly stdin: NodeJS.ReadStream | ReadStream
  readonly stdout: NodeJS.WriteStream | WriteStream
  readonly stderr: NodeJS.WriteStream | WriteStream
  /** Emits the signals that ask the command to end: Ctrl-C, a service manager, a closed terminal. */
  readonly interrupt$: Observable<NodeJS.Signals>
}

const signals: ReadonlyArray<NodeJS.Signals> = ['SIGINT', 'SIGTERM', 'SIGHUP', 'SIGQUIT']

/**
 * A shell that reads a file of variables with CRLF leaves the CR in each value. `RXRAFT_DATA` would name another path.
 */
export const withoutReturns = (env: Io['env']): Io['env'] =>
  Object.fromEntries(Object.entries(env).map(([name, value]) => [name, /^(RXRAFT|AWS)_/.test(name) ? value?.replace(/\r$/, '') : value]))

/** Signals keep their usual effect until `interrupt$` has a subscriber. */
export const processIo = (): Io => ({
  env: withoutReturns(process.env),
  stdin: process.stdin,
  stdout: process.stdout,
  stderr: process.stderr,
  interrupt$: merge(...signals.map((signal) => fromEvent(process, signal).pipe(map(() => signal)))).pipe(share()),
})
