import type { NodeId } from '../../../src/raft/ids.js'
import type { Violation } from '../checkers/checker.js'
import type { Happening } from '../scenario/happening.js'
import type { Moments } from '../scenario/row.js'
import { Playing } from './playing.js'
import type { Script } from './script.js'

/** A row of a scenario whose columns are not known yet. */
export type Row = readonly [name: string, moments: Moments]

/** A whole run, from its start to its end. */
export interface WatchedRun {
  readonly happenings: ReadonlyArray<Happening>
  /** The times in which links were cut and disks were slow. */
  readonly spans: ReadonlyArray<Row>
  /** All servers that ever ran. */
  readonly ids: ReadonlyArray<NodeId>
  readonly violation: Violation | null
}

/** The run is looked at in such steps, because `Playing` keeps only the last happenings. */
const stepMs = 100

/** Runs the script again, and keeps all that happens. */
export const watched = (script: Script): WatchedRun => {
  const { untilMs, actions, fsyncMs } = script
  const playing = new Playing(script)
  const happenings: Happening[] = []
  const slow = new Spans()
  const cut = new Spans()
  const regular = Array.from({ length: Math.ceil(untilMs / stepMs) }, (_, i) => i * stepMs)
  const stops = new Set([...regular, ...actions.map(({ atMs }) => atMs), untilMs])
  let seenMs = -1
  for (const stop of [...stops].filter((stop) => stop <= untilMs).sort((a, b) => a - b)) {
    playing.runUntil(stop)
    for (const happening of playing.happenings) if (happening.at > seenMs) happenings.push(inMarbles(happening))
    const { machines } = playing
    slow.now(
      stop,
      machines.filter((machine) => machine.fsyncMs !== fsyncMs).map((machine) => `${machine.id} slow ${machine.fsyncMs}ms`),
    )
    cut.now(
      stop,
      machines.flatMap((a) => machines.filter((b) => a.id < b.id && playing.isCut(a.id, b.id)).map((b) => `${a.id} ${b.id}`)),
    )
    seenMs = stop
  }
  const ids = playing.machines.map(({ id }) => id)
  return { happenings, spans: [...slow.rows, ...cutRows(cut.rows)], ids, violation: playing.violation }
}

/** The signs of operators in the picture of a page are `o` in marbles. */
const inMarbles = (happening: Happening): Happening =>
  (happening._tag === 'Asked' || happening._tag === 'Answered') && ['+', '−', '→'].includes(happening.sign)
    ? { ...happening, sign: 'o' }
    : happening

/** Finds out when something holds: `^` is its beginning, and `!` its end. */
class Spans {
  private readonly byName = new Map<string, Map<number, string>>()
  private holding: ReadonlyArray<string> = []

  /** `names` hold at this time. Times must be given in ascending order. */
  now(at: number, names: ReadonlyArray<string>): void {
    const mark = (name: string, sign: string): void => {
      const moments = this.byName.get(name) ?? new Map<number, string>()
      this.byName.set(name, moments.set(at, sign))
    }
    for (const name of names) if (!this.holding.includes(name)) mark(name, '^')
    for (const name of this.holding) if (!names.includes(name)) mark(name, '!')
    this.holding = names
  }

  get rows(): ReadonlyArray<Row> {
    return [...this.byName]
  }
}

/** Rows such as `n1 n2 | n3` for links such as `n1 n3`. Each link is in one row, with others that were cut as long. */
const cutRows = (links: ReadonlyArray<Row>): ReadonlyArray<Row> => {
  const rows: Row[] = []
  let left = links
  while (left.length > 0) {
    const [first, moments] = left[0]!
    const alike = new Set(left.filter(([, other]) => String([...other]) === String([...moments])).map(([name]) => name))
    const isCut = (a: string, b: string): boolean => alike.has([a, b].sort().join(' '))
    const ids = [...new Set([...alike].flatMap((name) => name.split(' ')))].sort()
    const right = ids.filter((id) => isCut(first.split(' ')[0]!, id))
    const others = ids.filter((id) => right.every((other) => isCut(id, other)))
    rows.push([`${others.join(' ')} | ${right.join(' ')}`, moments])
    const written = others.flatMap((a) => right.map((b) => [a, b].sort().join(' ')))
    left = left.filter(([name]) => !written.includes(name))
  }
  return rows
}
