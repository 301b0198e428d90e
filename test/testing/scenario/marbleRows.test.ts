import { describe, expect, it, jest } from '@jest/globals'
import { asyncScheduler, concatMap, EMPTY, endWith, finalize, ignoreElements, interval, map, NEVER, of, tap, timer, timestamp } from 'rxjs'
import { scanMachine, type StateMachine, utf8 } from 'rxraft'
import { drawMarbles, marbles, searchMarbles } from 'rxraft/testing'

/** n1 leads from 7 ms on. */
const cluster = (...rows: string[]) => ['cluster  3', 'n1 timeout  5ms', ...rows].join('\n')
const ledger = scanMachine(
  (state: { cents: number }, { add }: { add: number }) => {
    if (state.cents + add < 0) throw new RangeError('overdrawn')
    state.cents += add
  },
  { cents: 0 },
)
const cause = new Error('no such account')
const fail = () => {
  throw cause
}
const echo: StateMachine<string, string> = (apply$) => apply$.pipe(map(({ index, command }) => ({ index, result: command.toUpperCase() })))

describe('your own rows in a cluster', () => {
  it('keep their real periods, and use the clock of the diagram', () => {
    const diagram = `
      cluster     3
      column      50ms
      n1 timeout  250ms
      time        0.........500..
      n1 role     f----c-L-------
      n1 job      ---------0--1-2
      n2 job      ---------------
      n2 now      --t------------
    `
    expect(() =>
      marbles(diagram, {
        values: { t: 120 },
        rows: {
          job: (server) => server.whileLeading(interval(125)),
          now: () =>
            timer(120, 9_000).pipe(
              timestamp(),
              map(({ timestamp }) => timestamp),
            ),
        },
      }),
    ).not.toThrow()
  })

  it('end silently at a crash, begin anew at a restart, and are unsubscribed at the end', () => {
    const ended = jest.fn()
    marbles(cluster('n2 runs  ^----!-^', 'n2 tick  --0-1----0-1', 'n2 last  ------------'), {
      rows: { tick: () => interval(2).pipe(finalize(ended)), last: ({ role$ }) => role$.pipe(ignoreElements(), endWith('z')) },
    })
    expect(ended).toHaveBeenCalledTimes(4)
  })

  it('have the typed state of a scanMachine, its commands, results, reads and snapshots', () => {
    const diagram = cluster(
      'snapshot every  3',
      'n1 client  ---------a-a----?',
      'n2 runs    ^----------------!-^',
      'n1 answer  -----------x-y------y',
      'n2 apply   ------------a-a----S-',
      'n2 cents   0-----------2-4----4-',
      'value y    {"cents":4}',
    )
    const play = (add: number) =>
      marbles(diagram, {
        rows: { cents: ({ value$ }) => value$.pipe(map(({ cents }) => cents)) },
        stateMachine: ledger,
        commands: { a: { add } },
        values: { x: { cents: 2 } },
      })
    play(2)
    expect(() => play(30)).toThrow('value A   {"cents":30}')
    // @ts-expect-error -- that is not a command of the ledger
    expect(() => marbles('', { stateMachine: ledger, commands: { a: 1 } })).toThrow('there are no servers')
  })

  it('show what a reducer threw, which is logged once', () => {
    const warn = jest.spyOn(console, 'warn').mockImplementation(() => undefined)
    const options = { stateMachine: ledger, commands: { w: { add: -1 } } }
    marbles(cluster('n1 client  ---------w', 'n1 answer  -----------#--'), options)
    expect(() => marbles(cluster('n1 client  ---------w', 'n1 answer  -----------0'), options)).toThrow('RangeError: overdrawn')
    expect(warn).toHaveBeenCalledTimes(1)
    warn.mockRestore()
  })

  it('may propose, and need no state machine', () => {
    expect(() =>
      marbles(cluster('n2 apply  --------------0---1'), {
        rows: { job: (server) => server.whileLeading(interval(4)).pipe(tap((n) => void server.propose(n))) },
      }),
    ).not.toThrow()
  })

  it('take a machine with its own snapshots', () => {
    const restored: unknown[] = []
    marbles(cluster('snapshot every  2', 'n1 client  ---------x', 'n1 runs  ^-------------!^', 'n1 answer  -----------X-----'), {
      codec: utf8,
      snapshotMachine: () => ({
        stateMachine: (apply$, snapshot) => {
          if (snapshot !== null) restored.push(utf8.decode(snapshot.data))
          return echo(apply$, snapshot)
        },
        take: (index) => of({ index, data: utf8.encode('state') }),
      }),
    })
    expect(restored).toEqual(['state'])
  })

  it('show each value as it was when it came', () => {
    const list: number[] = []
    const grown = () =>
      interval(1).pipe(
        tap((n) => list.push(n)),
        map(() => list),
      )
    expect(() => marbles('cluster  1\nn1 grown  ---', { rows: { grown } })).toThrow('value A   [0]\n    value B   [0,1]')
  })

  it('fail with an exception, also of a row that is not drawn, or of a state machine', () => {
    const options = { rows: { job: ({ id }: { id: string }) => (id === 'n2' ? timer(2).pipe(map(fail)) : EMPTY) } }
    const failure = (text: string) => expect.objectContaining({ cause, message: expect.stringContaining(text) })
    marbles(cluster('n1 job  |---', 'n2 job  --#-'), options)
    expect(() => marbles(cluster('n2 job  ----'), options)).toThrow(failure('error #   Error: no such account'))
    expect(() => marbles(cluster('n1 job  |---'), options)).toThrow(failure('n2 job fails at 2 ms'))
    expect(() =>
      marbles(cluster('n1 client  ---------x', 'n2 role  f-----------'), { stateMachine: (apply$) => apply$.pipe(map(fail)) }),
    ).toThrow(failure('n1 stops at 11 ms'))
  })

  it.each([
    [{ rows: { role: () => NEVER } }, '', 'is a row that every server has'],
    [{ rows: { client: () => NEVER } }, '', 'is a row that every server has'],
    [{ rows: { job: NEVER } }, '', 'rows.job: must be a function'],
    [{ rows: { job: () => Promise.resolve() } }, '', 'must return an Observable'],
    [{ rows: { job: () => interval(0).pipe(ignoreElements()) } }, '', 'the time stands still at 0 ms'],
    [{ rows: {}, run: () => ({}) }, '', 'needs a cluster'],
    [{ always: () => true }, '', 'always: is not an option'],
    [{ never: () => false }, '', 'never: must return an Observable'],
    [{ commands: { add: 1 } }, '', 'single letters'],
    [{ commands: { a: 1 } }, 'n1 client  b', 'there is no command b'],
    [{ stateMachine: echo }, 'n1 client  ?', 'must be a scanMachine'],
    [{ stateMachine: echo }, 'snapshot every  2', 'needs a scanMachine'],
    [{}, 'column  0ms', 'write it as 50ms'],
    [{}, 'column  2ms\ntime  5ms', 'must be a multiple of the column'],
  ])('are refused, and RxJS has its own time again: %#', (options, row, why) => {
    expect(() => marbles(cluster(row, 'n1 role  f---'), options as never)).toThrow(why)
    expect(Object.hasOwn(asyncScheduler, 'schedule')).toBe(false)
    expect(asyncScheduler.now()).toBeGreaterThan(1e12)
  })

  it('are lines of the picture, in which text stays text', () => {
    const svg = drawMarbles(cluster('time  12ms', 'n1 job'), { rows: { job: () => interval(5).pipe(map(() => '<b>')) } })
    expect(svg).toContain('>n1 job</text>')
    expect(svg.match(/>A<\/text>/g)).toHaveLength(2)
    expect(svg).toContain('A = &#34;&#60;b&#62;&#34;')
  })
})

describe('an async state machine', () => {
  const stateMachine: StateMachine<string> = (apply$) => apply$.pipe(concatMap(({ index }) => Promise.resolve({ index, result: 'X' })))

  it('is named when a row differs', () => {
    const diagram = cluster('n1 client  ---------x', 'n1 answer  -----------X--')
    expect(() => marbles(diagram, { stateMachine })).toThrow('The state machine has answered no command')
    expect(() => marbles(diagram.replace('X', 'Y'), { stateMachine: echo })).toThrow(/▲ 11 ms$/)
  })

  it('passes no search', () => {
    const options = { commands: { x: 'x' }, never: () => EMPTY, runs: 10 }
    expect(() => searchMarbles('cluster  3', { ...options, stateMachine })).toThrow('The state machine has answered no command')
    expect(searchMarbles('cluster  3', { ...options, stateMachine: echo })).toEqual({ runs: 10 })
  })
})

it.each<[string, Partial<Parameters<typeof searchMarbles>[1]>]>([
  ['may wait for a promise', { never: ({ role }) => role.pipe(concatMap((value) => Promise.resolve(value))) }],
  ['got no command', { stateMachine: scanMachine<unknown, unknown>(() => 1, 0) }],
  ['threw for every command', { stateMachine: scanMachine<unknown, unknown>(() => NaN, 0), commands: { a: 1 } }],
])('a search that has checked nothing says: %s', (why, options) => {
  expect(() => searchMarbles('cluster  3', { never: () => NEVER, runs: 5, ...options })).toThrow(why)
})

it.each([
  ['n1 role  f----(cL)', 'add the row `where  * = cL`'],
  ['n1 role  f----c-(L|)', 'add the row `where  * = L|`'],
  ['n2 runs  --(^!)', 'a group in parentheses'],
  ['n1 role  f----c-L 0.5s -', '0.5s in the row `n1 role` is not read as in RxJS'],
  ['n1 role  f----c-L 1m -', 'a whole number with ms or s'],
])('the habit of RxJS in `%s` gets a sentence', (row, sentence) => {
  expect(() => marbles(cluster(row))).toThrow(sentence)
})
