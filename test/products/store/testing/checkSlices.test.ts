import { expect, it } from '@jest/globals'
import * as t from 'io-ts'
import { reducer } from '../../../../src/products/store/reduce/reducer.js'
import { answer, decline } from '../../../../src/values/reply.js'
import { slice } from '../../../../streams/products/store/define/slice.js'
import { checkSlices } from '../../../../streams/products/store/testing/checkSlices.js'
import { counter, todos } from '../cluster.js'

interface Notes {
  list: { text: string }[]
  chosen: { text: string } | null
  bytes: Uint8Array
}

let outside = 0
const notes = slice({
  name: 'notes',
  initial: { list: [{ text: 'a' }], chosen: null, bytes: Uint8Array.of(0) } as Notes,
  reducers: {
    chosen: reducer(t.number, (draft: Notes, i) => void (draft.chosen = draft.list[i] ?? null)),
    drawn: reducer(t.void, (draft: Notes) => void draft.list.push({ text: String(Math.random()) })),
    dated: reducer(t.void, (draft: Notes) => void draft.list.push({ text: new Date().toISOString() })),
    counted: reducer(t.void, (draft: Notes) => void draft.list.push({ text: String(++outside) })),
    written: reducer(t.void, ({ bytes }: Notes) => void bytes[0]!++),
  },
})

const twice = 'gives another state the second time: a reducer may use its draft and its payload only'

it.each([
  [[notes.drawn()], [[0, twice]]],
  [[notes.chosen(0), notes.dated()], [[1, twice]]],
  [[notes.counted()], [[0, twice]]],
])('a reducer that cheats is found: %#', (commands, flaws) => {
  expect(checkSlices({ notes }, commands).map(({ at, message }) => [at, message])).toEqual(flaws)
})

it('reducers that use their draft and payload only are found sound, also if they throw', () => {
  const added = todos.added({ id: 'a', text: 'b' })
  expect(checkSlices({ todos, counter }, [added, added, todos.toggled('a'), counter.added(1), todos.cleared()])).toEqual([])
})

it('a reducer may write into the bytes of its draft', () => {
  expect(checkSlices({ notes }, [notes.written(), notes.written()])).toEqual([])
})

it('a command that cannot be dispatched is refused', () => {
  expect(() => checkSlices({ counter }, [counter.added(NaN)])).toThrow('counter/added: payload is NaN')
})

it('does not pass if it has checked nothing', () => {
  expect(() => checkSlices({ counter }, [])).toThrow('nothing would be checked')
  expect(checkSlices({ notes }, [notes.chosen(7)])).toMatchObject([{ at: 0, message: expect.stringContaining('no state was compared') }])
})

const box = slice({
  name: 'box',
  initial: 0,
  reducers: (reducer) => ({
    opened: reducer((sum) => sum + 1),
    asked: reducer((sum) => answer(sum)),
    declining: reducer((sum, _, { user }) => (user === null ? decline('anonymous') : sum + 1)),
    ignoring: reducer((sum, _, { user }) => (user === null ? sum : sum + 1)),
    throwing: reducer((sum, _, { user }) => sum + user!.length),
  }),
})

it.each([
  [box.declining(), 'is declined'],
  [box.ignoring(), 'changes nothing'],
  [box.throwing(), 'throws'],
])('names a reducer that never had an effect, once, also beside others that had one: %j', (command, why) => {
  const others = [box.opened(), box.asked()]
  const message = expect.stringMatching(`^${why}.* add a command of ${command.type}`)
  expect(checkSlices({ box }, [...others, command, command])).toMatchObject([{ at: 2, message }])
  expect(checkSlices({ box }, [...others, command, { ...command, user: 'ann' }])).toEqual([])
})
