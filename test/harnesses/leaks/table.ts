import { setMaxListeners } from 'node:events'
import { setTimeout as pause } from 'node:timers/promises'
import { filter, firstValueFrom, from, interval, lastValueFrom, type Observable, take, takeUntil, timeout, timer } from 'rxjs'
import { tell } from '../../../bench/report.js'
import { type Census, census, grownBy } from './census.js'

/** One use of a member, to its end. A text says why a program cannot repeat it. */
export type Row = (() => unknown) | string

/** The uses of one thing. The first word of a row's name is the member, and further words tell its uses apart. */
export interface Table {
  readonly name: string
  readonly members: ReadonlyArray<string>
  readonly rows: Readonly<Record<string, Row>>
  /** Default 100. */
  readonly repeats?: number
}

/** A running cluster. `settle` brings its logs and histories to the same length each time. */
export interface Subject {
  readonly tables: ReadonlyArray<Table>
  readonly settle?: () => Promise<unknown>
}

export const membersOf = (value: object): ReadonlyArray<string> => Object.keys(value)

export const byOpening = 'The subject `openings` repeats it.'
export const onlyData = 'It is a value, and does nothing.'

/** A program may give one signal to all its calls. */
export const lasting: { readonly signal: AbortSignal } = { signal: new AbortController().signal }
setMaxListeners(0, lasting.signal)

/** The options of a call that its caller gives up at once. */
export const givenUp = (): { readonly signal: AbortSignal } => {
  const controller = new AbortController()
  queueMicrotask(() => controller.abort())
  return controller
}

/** Awaits a call that may be refused, as at a follower. A mistake in the table must not pass for a refusal. */
export const refusable = (call: Promise<unknown>): Promise<unknown> =>
  call.catch((error: unknown) => {
    if (error instanceof TypeError || /^Invalid/.test((error as Error).name)) throw error
  })

/** One subscriber leaves at once, and another after a value or a moment. */
export const briefly = (value$: Observable<unknown>): Promise<unknown> => {
  value$.subscribe().unsubscribe()
  return lastValueFrom(value$.pipe(take(1), takeUntil(timer(2))), { defaultValue: null })
}

/** A row for each of these streams. */
export const streamsOf = <Name extends string>(owner: Record<NoInfer<Name>, Observable<unknown>>, ...names: Name[]): Table['rows'] =>
  Object.fromEntries(names.map((name) => [name, () => briefly(owner[name])]))

/** Takes one value with `for await`. */
export const firstOf = async <T>(values: AsyncIterable<T>): Promise<T> => {
  for await (const value of values) return value
  throw new Error('The stream has ended without a value.')
}

export const until = (holds: () => boolean): Promise<unknown> => firstValueFrom(interval(10).pipe(filter(holds), timeout(60_000)))

const atOnce = 10
/** A leak keeps something in each round. A cache fills in the first ones. */
const rounds = 4

type Use = readonly [name: string, use: () => unknown]

const useAtOnce = ([name, use]: Use): Promise<unknown> =>
  firstValueFrom(from(Promise.all(Array.from({ length: atOnce }, () => Promise.resolve().then(use)))).pipe(timeout(60_000))).catch(
    (cause: unknown) => {
      throw new Error(`The row "${name}" has failed.`, { cause })
    },
  )

/** The kinds of which these rows keep one for each repeat, round after round. */
const keptBy = async (uses: ReadonlyArray<Use>, repeats: number, { settle }: Subject): Promise<ReadonlyArray<string>> => {
  const round = async (): Promise<Census> => {
    for (const use of uses) for (let done = 0; done < repeats; done += atOnce) await useAtOnce(use)
    await settle?.()
    await pause(100)
    return census()
  }
  let before = await round()
  let growing: ReadonlyArray<string> | undefined
  for (let i = 0; i < rounds && growing?.length !== 0; i++) {
    const after = await round()
    growing = grownBy(0.9 * repeats, before, after).filter((kind) => growing?.includes(kind) ?? true)
    before = after
  }
  return growing!
}

/**
 * Halves the rows until it has those that keep something. Each half is repeated twice as often, so a ring that fills
 * with time alone drops out.
 */
const leaksIn = async (uses: ReadonlyArray<Use>, repeats: number, subject: Subject): Promise<ReadonlyArray<string>> => {
  const kept = await keptBy(uses, repeats, subject)
  if (kept.length === 0) return []
  if (uses.length === 1) return [`${uses[0]![0]} keeps ${kept.join('; ')}`]
  tell(`${uses.length} rows may keep ${kept.join('; ')}`)
  const half = uses.length >> 1
  const first = await leaksIn(uses.slice(0, half), 2 * repeats, subject)
  return [...first, ...(await leaksIn(uses.slice(half), 2 * repeats, subject))]
}

/** A sentence for each member that has no row, and for each row that keeps something. */
export const faultsOf = async (subject: Subject): Promise<ReadonlyArray<string>> => {
  const faults: string[] = []
  for (const { name, members, rows, repeats = 100 } of subject.tables) {
    const hasRow = (member: string): boolean => Object.keys(rows).some((row) => `${row} `.startsWith(`${member} `))
    const uses = Object.entries(rows).filter((row): row is [string, () => unknown] => typeof row[1] === 'function')
    const missing = members.filter((member) => !hasRow(member)).map((member) => `${member} has no row`)
    tell(name)
    faults.push(...[...missing, ...(await leaksIn(uses, repeats, subject))].map((fault) => `${name}: ${fault}`))
  }
  return faults
}
