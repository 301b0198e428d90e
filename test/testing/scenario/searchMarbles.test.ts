import { readFileSync } from 'node:fs'
import { runInNewContext } from 'node:vm'
import { describe, expect, it } from '@jest/globals'
import { count, filter, interval, map, NEVER, pairwise, scan, timer, withLatestFrom } from 'rxjs'
import { scanMachine } from 'rxraft'
import { marbles, type MarbleSearch, searchMarbles } from 'rxraft/testing'

const jobs: MarbleSearch<{ job: number }> = {
  rows: { job: (server) => server.whileLeading(interval(100)) },
  never: ({ job }) =>
    job.pipe(
      pairwise(),
      filter(([a, b]) => a.id !== b.id && b.at - a.at < 100),
    ),
}
const real = 'cluster  3 defaults\ncolumn  50ms'

/** The message of a search that fails. Pasted, it fails at the same time, and passes without its rule. */
const counterexampleOf = <Rows, C, R, S>(text: string, options: MarbleSearch<Rows, C, R, S>) => {
  let message = 'nothing was found'
  try {
    searchMarbles(text, options)
  } catch (error) {
    message = (error as Error).message
  }
  expect(message).toContain('This test repeats it')
  const code = message.split('\n\n')[1]!
  expect(() => void runInNewContext(code, { marbles, options })).toThrow(message.split('\n')[0])
  runInNewContext(code, { marbles, options: { ...options, never: undefined } })
  return { message, code }
}

describe('a search for a counterexample in marbles', () => {
  it('finds the overlap of two jobs that the manual shows, in 80 columns', () => {
    const { message, code } = counterexampleOf(real, jobs)
    expect(message.split('\n').filter(({ length }) => length > 80)).toEqual([])
    expect(readFileSync('docs/testing.md', 'utf8')).toContain(code)
  })

  it('shrinks it to one partition with another seed too', () => {
    expect(counterexampleOf('cluster  3\ncolumn  50ms', { ...jobs, seed: 2 }).code.match(/\^/g)).toHaveLength(1)
  })

  it('finds nothing for a rule that holds: a term has one job, and crashes alone make no overlap', () => {
    const result = searchMarbles(real, {
      rows: {
        job: (server) => server.whileLeading(interval(100)).pipe(withLatestFrom(server.state$, (_, { currentTerm }) => currentTerm)),
      },
      never: ({ job }) =>
        job.pipe(
          pairwise(),
          filter(([a, b]) => a.id !== b.id && a.value - b.value === 0),
        ),
      runs: 40,
    })
    expect(result).toEqual({ runs: 40 })
    expect(searchMarbles(real, { ...jobs, faults: ['crash'], runs: 40 })).toEqual({ runs: 40 })
  })

  it('proposes commands, and finds that a restart repeats the effect of a state', () => {
    const { code } = counterexampleOf('cluster  3', {
      stateMachine: scanMachine((sum: number, n: number) => sum + n, 0),
      commands: { a: 10 },
      rows: {
        mail: ({ value$ }) =>
          value$.pipe(
            filter((sum) => sum > 0),
            map((sum) => `\`\${"${sum}"}  // \u00A0\u001B`),
          ),
      },
      never: ({ mail }) =>
        mail.pipe(
          scan((sent, { id, value }) => [...sent, id + value], [] as string[]),
          filter((sent) => new Set(sent).size < sent.length),
        ),
    })
    expect(code.match(/ (runs|client|value) /g)).toEqual([' runs ', ' client ', ' value '])
  })

  it('judges a rule about the end at the end', () => {
    const { message } = counterexampleOf('cluster  1\ntime  30ms', {
      never: ({ role }) =>
        role.pipe(
          count(({ value }) => value === 'Crashed'),
          filter(Boolean),
        ),
    })
    expect(message).toContain('at 29 ms')
  })

  it('writes a busy row so that it can be pasted', () => {
    const { code } = counterexampleOf('cluster  1\ncolumn  2ms', { rows: { tick: () => interval(1) }, never: () => timer(115) })
    expect(code.split('\n').filter(({ length }) => length > 80)).toEqual([])
  })

  it('says so if a failure does not repeat', () => {
    let runs = 0
    expect(() => searchMarbles('cluster  1', { never: () => (runs++ === 0 ? timer(3) : NEVER) })).toThrow('It does not repeat')
  })

  it.each([
    ['cluster  3', {}, 'The row job never emitted in 3 runs of 60 ms'],
    ['cluster  3 defaults', {}, 'No server led'],
    ['cluster  3', { rows: { job: () => timer(3).pipe(map(() => BigInt('x'))) } }, 'job fails at 3 ms:\n  SyntaxError'],
    ['cluster  3\nn1 role  f--', {}, 'write only its name'],
    ['cluster  3\nn1 times out  -----t', {}, 'depends on the faults'],
    [real, { never: undefined }, 'never: must be a function'],
    ['cluster  3\ntime  60s', {}, 'at most 2000 columns'],
    [real, { runs: 0 }, 'runs: must be'],
    [real, { faults: ['fire'] }, 'partition'],
  ])('does not pass %j with %j', (text, options, why) => {
    expect(() => searchMarbles(text, { ...jobs, runs: 3, ...options } as never)).toThrow(why)
  })
})
