import { describe, expect, it } from '@jest/globals'
import * as t from 'io-ts'
import { newestRules, RootReducer } from '../../src/products/store/reduce/rootReducer.js'
import { answer, shallow, slice, table, tableFrom } from '../../streams/store.js'
import { validQueryKey } from '../../streams/products/store/read/queryError.js'
import { sameValue } from '../../streams/testing/checkers/answers.js'
import { counter, storeCluster } from '../products/store/cluster.js'

const instant = (ms: number) => Temporal.Instant.fromEpochMilliseconds(ms)
const advice = ' (write its epochMilliseconds)'

describe('a store refuses a value of Temporal, and says what to write', () => {
  const at = instant(0) as never
  const log = slice({
    name: 'log',
    initial: { at: 0, rows: table<{ at: number }>().index('at') },
    reducers: (reducer) => ({
      sent: reducer(t.unknown, () => undefined),
      field: reducer((draft) => void (draft.at = at)),
      row: reducer(({ rows }) => rows.set('a', { at })),
      reply: reducer(() => answer(at)),
    }),
  })
  const root = new RootReducer({ log })

  it('in a payload, an initial state, the arguments of a query, and an option', () => {
    expect(() => root.validate(log.sent({ at }))).toThrow(`payload.at is an object of the class Instant${advice}`)
    expect(() => slice({ name: 'a', initial: { at }, reducers: {} })).toThrow(advice)
    expect(() => validQueryKey('a', { at })).toThrow(advice)
    const everyMs = Temporal.Duration.from('PT1H') as never
    const store = storeCluster({ counter }).make('n1')
    expect(() => store.schedule('job', { everyMs }, () => undefined)).toThrow(
      "not a Temporal.Duration (write its total('milliseconds') or its toString())",
    )
  })

  it.each([log.field(), log.row(), log.reply()])('in $type, unless each replica stores the message', (command) => {
    const problemIn = (logFormat: number) => root.reduce(root.initial, command, 1, { ...newestRules, logFormat }).problem
    expect(problemIn(4)).toContain(advice)
    expect(problemIn(3)).toBe(problemIn(4)!.replace(advice, ''))
  })

  it('but not in the functions of a migration, which each replica runs, and whose errors it may store', () => {
    expect(() => tableFrom({ a: { at } }).get('a')).toThrow(/class Instant: only/)
    expect(() => table<{ at: number }>().index('at').by('at', at)).toThrow(/not a Temporal.Instant\.$/)
  })
})

describe.each([
  ['shallow', shallow],
  ['the checker of answers', sameValue],
])('%s compares values of Temporal by their contents', (_, same) => {
  const day = (text: string) => Temporal.PlainDate.from(text)
  it.each([
    [instant(1), instant(1), true],
    [{ at: instant(1) }, { at: instant(1) }, true],
    [day('2030-01-01'), day('2030-01-01'), true],
    [instant(1), instant(2), false],
    [[instant(1)], [instant(1).add({ nanoseconds: 1 })], false],
    [day('2030-01-01'), day('2030-01-01').withCalendar('hebrew'), false],
    [instant(0).toZonedDateTimeISO('UTC'), instant(0).toZonedDateTimeISO('Africa/Abidjan'), false],
    [instant(0), instant(0).toString(), false],
  ])('%j and %j: %p', (a, b, isSame) => expect(same(a, b)).toBe(isSame))
})
