import * as t from 'io-ts'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { PassThrough } from 'node:stream'
import { filter, firstValueFrom, interval, Subject } from 'rxjs'
import { z } from 'zod'
import type { Io } from '../../../cli/io.js'
import { exitCodeOf, jsonOf } from '../../../cli/outcome.js'
import { run } from '../../../cli/program.js'
import { openStore, type ReplicaOptions } from '../../../streams/node.js'
import { answer, decline, slice, table } from '../../../streams/store.js'
import { ignoreStalls } from '../../stalls.js'

const booking = z.object({ id: z.string(), owner: z.string(), seat: z.number() })
const date = new t.Type<Date, string>(
  'a date',
  (value) => value instanceof Date,
  (value, context) => (typeof value === 'string' ? t.success(new Date(value)) : t.failure(value, context)),
  (value) => value.toISOString(),
)

export const box = slice({
  name: 'box',
  initial: {
    note: null as unknown,
    bookings: table<{ owner: string; seat: number }>().index('place', ['owner', 'seat']).index('seat'),
  },
  reducers: (reducer) => ({
    booked: reducer(z.array(booking), ({ bookings }, rows) => {
      for (const { id, ...row } of rows) bookings.set(id, row)
    }),
    noted: reducer(t.unknown, (draft, note, { user }) => {
      if (note === 'no') return decline('not-so')
      if (note === 'bug') throw new Error('a bug')
      draft.note = note
      return answer({ user })
    }),
    dated: reducer(date, (_, day) => answer(day.getUTCFullYear())),
  }),
})

export const until = (isSo: () => boolean) => firstValueFrom(interval(10).pipe(filter(isSo)))
export const peersAt = (ports: ReadonlyArray<number>): string => ports.map((port, i) => `n${i + 1}=127.0.0.1:${port}`).join()

/** Replicas with real ports and disks, and the files of their operator. */
export class Site {
  readonly root = mkdtempSync(join(tmpdir(), 'rxraft-cli-'))
  readonly opened: { kill(): void }[] = []

  constructor() {
    ignoreStalls()
  }

  /** A busy machine must cause no election. */
  optionsOf(id: string) {
    return { id, data: mkdtempSync(join(this.root, id)), log: null, recorderBytes: 0, electionTimeoutMs: { min: 1_000, max: 1_500 } }
  }

  async open(id: string, options: Pick<ReplicaOptions, 'peers'> & Partial<ReplicaOptions>) {
    const store = await openStore({ ...this.optionsOf(id), ...options, slices: { box } })
    this.opened.push(store)
    return store
  }

  file(name: string, contents: string | Uint8Array): string {
    writeFileSync(join(this.root, name), contents)
    return join(this.root, name)
  }

  close(): void {
    for (const one of this.opened) one.kill()
    rmSync(this.root, { recursive: true, force: true, maxRetries: 10 })
  }
}

/** Starts a command line in this process. Its words have spaces between them. */
export const start = (env: Io['env'], line: string, input: string | Uint8Array = '') => {
  const printed = { out: '', err: '' }
  const stream = (name: 'out' | 'err') => new PassThrough({ encoding: 'utf8' }).on('data', (text: string) => (printed[name] += text))
  const io = { env, stdin: new PassThrough().end(input), stdout: stream('out'), stderr: stream('err'), interrupt$: new Subject<string>() }
  const ended = run(line.split(' '), '0.0.0', () => undefined, io as unknown as Io).then((outcome) => ({
    ...(jsonOf(outcome!) as Readonly<Record<string, unknown>>),
    code: exitCodeOf(outcome!),
    out: printed.out + (outcome!._tag === 'Done' ? String(outcome!.text) : ''),
    err: printed.err,
  }))
  const following = () => until(() => printed.err.includes('following'))
  return { ...io, printed, ended, following }
}
