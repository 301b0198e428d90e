import { expect, it, jest } from '@jest/globals'
import { filter, map, noop, of, type SchedulerLike, switchMap, takeUntil, timer } from 'rxjs'
import { scanMachine, type ScanServer } from 'rxraft'
import { marbles, searchMarbles } from 'rxraft/testing'

const warn = jest.spyOn(console, 'warn').mockImplementation(noop)

const auction = (inMs: number) => ({
  stateMachine: scanMachine<number, string>(() => new Date().getTime() + inMs, 0),
  rows: {
    closed: ({ value$ }: ScanServer<string, number>) =>
      value$.pipe(
        filter((closesAt) => closesAt > 0),
        switchMap((closesAt) => timer(new Date(closesAt))),
        map(() => 'c'),
      ),
  },
})

const neverCloses = `
  cluster     3
  n1 timeout  5ms
  n1 client   ---------a
  n1 closed   ------------------------------
`

it('a reading of the real date causes one warning, and a deadline beyond the diagram fails nothing', () => {
  const real = [Date, Date.now]
  marbles(neverCloses, { rows: { closed: () => timer(1_000) } })
  expect(warn).not.toHaveBeenCalled()
  marbles(neverCloses, auction(3_600_000))
  expect(warn.mock.calls).toEqual([[expect.stringContaining('reads the real Date')]])
  expect([Date, Date.now]).toEqual(real)
})

it('a deadline within the diagram fails a test and a search', () => {
  expect(() => marbles(neverCloses, auction(5))).toThrow(/A timer waits at \d+ ms for a real date.*marblesAsync/)
  const search = { ...auction(5), commands: { a: 'open' }, never: () => of(), runs: 3 }
  expect(() => searchMarbles('cluster  3 defaults\ncolumn  50ms', search)).toThrow('for a real date')
})

it.each([true, false])('a stream without a cluster fails too, unless it has left the timer. It names its scheduler: %s', (isNamed) => {
  const date = new Date(Date.now() + 3_600_000)
  const testOf = (untilMs: number) => () =>
    marbles(`column  3600000ms\nlate  ${untilMs < 3_600_000 ? '|--' : '---'}`, {
      run: ({ scheduler }: { scheduler: SchedulerLike }) => ({
        late: timer(date, isNamed ? scheduler : undefined).pipe(takeUntil(timer(untilMs))),
      }),
    })
  expect(testOf(1)).not.toThrow()
  expect(testOf(99_000_000)).toThrow('for a real date')
})
