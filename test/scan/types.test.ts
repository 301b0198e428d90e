import { expect, it } from '@jest/globals'
import { either, function as fp } from 'fp-ts'
import type { Draft } from 'immer'
import * as t from 'io-ts'
import { type ScanMachine, scanMachine } from 'rxraft'
import { answer, decline } from 'rxraft/store'

/* The type checker runs these: `is` compiles only if the state, the result and the reasons have exactly these types. */

type Same<A, B> = 0 extends 1 & A ? false : [A, B] extends [B, A] ? true : false
const typesOf = <C, S, R, E>(machine: ScanMachine<C, S, R, E>) => ({
  is: <State, Result = State, Reason = never>(_: Same<S, State> & Same<R, Result> & Same<E, Reason>) =>
    expect(machine._tag).toBe('ScanMachine'),
})

type Accounts = Record<string, number>

it('the reducer gives the type of the state, as with scan', () => {
  const record = scanMachine((all: Accounts, key: string) => ({ ...all, [key]: 1 }), {})
  expect(record.seed()['ann']).toBeUndefined()
  const draft = scanMachine((all: Accounts, key: string) => void (all[key] = 1), {}, { result: (all, key) => all[key] })
  typesOf(draft).is<Accounts, number | undefined>(true)
  const list = scanMachine((all: number[], n: number) => [...all, n], [])
  typesOf(list).is<number[]>(true)
  const frozen = scanMachine((all: readonly number[], n: number) => [...all, n], [])
  typesOf(frozen).is<readonly number[]>(true)
  const nested = scanMachine((state: { jobs: string[]; owner: string | null }, job: string) => void state.jobs.push(job), {
    jobs: [],
    owner: null,
  })
  typesOf(nested).is<{ jobs: string[]; owner: string | null }>(true)
  const owner = scanMachine((first: string | null, name: string) => first ?? name, null)
  typesOf(owner).is<string | null>(true)
  type Door = { tag: 'open' } | { tag: 'locked'; by: string }
  const door = scanMachine((_: Door, by: string): Door => ({ tag: 'locked', by }), { tag: 'open' })
  typesOf(door).is<Door>(true)
  const last = scanMachine((_, name: string) => name, null)
  typesOf(last).is<string | null, string>(true)
})

it('the seed gives it if the reducer names none, or only a part', () => {
  const sum = scanMachine((total, n: number) => total + n, 0)
  typesOf(sum).is<number>(true)
  const seed = { n: 0, name: '' }
  const part = scanMachine((state: { n: number }, n: number) => void (state.n += n), seed)
  typesOf(part).is<typeof seed>(true)
  const fixed: { readonly all: readonly number[] } = { all: [] }
  const drafted = scanMachine((draft: Draft<typeof fixed>, n: number) => void draft.all.push(n), fixed)
  typesOf(drafted).is<typeof fixed>(true)
  const coded = scanMachine((state, n: number) => void (state.n = n), { n: 0 }, { codec: t.type({ n: t.number }) })
  typesOf(coded).is<{ n: number }>(true)
  const generic = <S>(first: S): ScanMachine<S, S> => scanMachine((_: S, next: S) => next, first)
  expect(generic(1).seed()).toBe(1)
  // @ts-expect-error A text is not a state of this machine.
  scanMachine((_: number, text: string) => text, 0)
})

it("a reducer in Redux's form has a state that is never undefined", () => {
  type Todos = { all: string[] }
  const reducer = (state: Todos = { all: [] }, text: string): Todos => ({ all: [...state.all, text] })
  const todos = scanMachine(reducer, { all: [] })
  typesOf(todos).is<Todos>(true)
  const counted = scanMachine(reducer, { all: [] }, { result: ({ all }) => all.length })
  typesOf(counted).is<Todos, number>(true)
  const combined = scanMachine((state: Todos | Partial<Todos> | undefined): Todos => ({ all: state?.all ?? [] }), { all: [] })
  typesOf(combined).is<Todos>(true)
  const declining = scanMachine((state: Todos | undefined, text: string) => (text === '' ? decline('empty') : reducer(state, text)), {
    all: [],
  })
  typesOf(declining).is<Todos, Todos, 'empty'>(true)
  const annotated: ScanMachine<string, Todos | undefined> = scanMachine(reducer, { all: [] })
  expect(annotated.seed()).toEqual({ all: [] })
  const explicit = scanMachine<Todos, string>((state, text) => void state.all.push(text), { all: [] })
  typesOf(explicit).is<Todos>(true)
})

it('a call with explicit types may take a draft, or reply', () => {
  type Fixed = { readonly all: readonly number[] }
  const drafted = scanMachine<Fixed, number>((draft: Draft<Fixed>, n) => void draft.all.push(n), { all: [] })
  typesOf(drafted).is<Fixed>(true)
  expect(drafted.seed()).toEqual({ all: [] })
  const replying = scanMachine<number, number>((sum, n) => (n < 0 ? decline('negative') : sum + n), 0)
  typesOf(replying).is<number, unknown, unknown>(true)
})

it('answers and reasons have their types', () => {
  const ledger = scanMachine((all: Accounts, cents: number) => (cents < 0 ? decline('overdrawn') : answer((all['ann'] = cents))), {})
  typesOf(ledger).is<Accounts, number, 'overdrawn'>(true)
  const sum = scanMachine((total, n: number) => (n < 0 ? decline('negative') : total + n), 0)
  typesOf(sum).is<number, number, 'negative'>(true)
  const tickets = scanMachine((last: number) => answer(`#${last}`, last + 1), 0)
  expect(tickets.reduce(0, null)).toMatchObject({ state: 1, result: '#0' })
  typesOf(tickets).is<number, string>(true)
  const slots = scanMachine((all: string[], slot: string) => (all.includes(slot) ? decline('taken') : void all.push(slot)), [])
  typesOf(slots).is<string[], string[], 'taken'>(true)
  const loose = scanMachine((all: Record<string, unknown>, key: string) => (key in all ? decline('taken') : answer(1)), {})
  typesOf(loose).is<Record<string, unknown>, number, 'taken'>(true)
  const lock = scanMachine((state: { owner?: string }, name: string) => (state.owner ? decline('held') : answer((state.owner = name))), {})
  typesOf(lock).is<{ owner?: string }, string, 'held'>(true)
  const fixed: { readonly all: readonly number[] } = { all: [] }
  const drafted = scanMachine((draft: Draft<typeof fixed>, n: number) => (n < 0 ? decline('negative') : answer(draft.all.push(n))), fixed)
  typesOf(drafted).is<typeof fixed, number, 'negative'>(true)
  const counter = scanMachine((state, n: number) => answer((state.value += n)), { value: 0 })
  typesOf(counter).is<{ value: number }, number>(true)
  const withdraw = (balance: number, cents: number): either.Either<'overdrawn', number> =>
    cents > balance ? either.left('overdrawn') : either.right(balance - cents)
  const account = scanMachine((balance: number, cents: number) => fp.pipe(withdraw(balance, cents), either.getOrElseW(decline)), 100)
  typesOf(account).is<number, number, 'overdrawn'>(true)
})
