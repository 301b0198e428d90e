import { describe, expect, it } from '@jest/globals'
import { delay, map, mergeMap } from 'rxjs'
import { type GivenRows, marbles } from 'rxraft/testing'

const later = { run: ({ hot, scheduler }: GivenRows) => ({ later: hot('given').pipe(delay(2, scheduler)) }) }
const mapped = (project: () => unknown) => ({ run: ({ hot }: GivenRows) => ({ mine: hot('given').pipe(map(project)) }) })

describe('marbles of rxraft/testing', () => {
  it('passes if the rows are what happened: in a cluster, and in streams of your own', () => {
    marbles('cluster  1\nn1 timeout  5ms\ntime  0....5..\nn1 role  f----α--\nwhere  α = cL')
    marbles('given  -a-b---|\nlater  ---a-b-|', later)
    expect(() => marbles('given  -a-b---|\nlater  ---a-b--|', later)).toThrow()
  })

  it('shows both rows if they differ', () => {
    const wrong = () => marbles('given  -a-b----\nlater  ---ab---', later)
    expect(wrong).toThrow('The marbles differ:\n  later\n    expected  ---ab---\n    actual    ---a-b--\n                  ▲ 4 ms')
  })

  it('refuses a row that is not a stream, and a stream without a row', () => {
    expect(() => marbles('given  -a-\nlatter  ---', later)).toThrow('there is no stream latter: there are given subscribed, later')
    expect(() => marbles('gift  -a-\nlater  ---', later)).toThrow('The marbles cannot be run:\n  there is no row given: write one')
  })

  it('takes each of several letters for one value, and ? for a value without one', () => {
    const values = { a: 1, x: 1, y: 2 }
    marbles('given  a---\nlater  --x-', { ...later, values })
    expect(() => marbles('given  a---\nlater  --y-', { ...later, values })).toThrow('value y   2\n    value a   1')
    marbles(
      'given  a-\nmine  ?-',
      mapped(() => 7),
    )
  })

  it('shows a wrong value, and an exception', () => {
    expect(() =>
      marbles(
        'given  a-\nmine  b-',
        mapped(() => ({ cents: 4711 })),
      ),
    ).toThrow('value A   {"cents":4711}')
    expect(() =>
      marbles(
        'given  a-\nmine  b-',
        mapped(() => BigInt('x')),
      ),
    ).toThrow('error #   SyntaxError')
  })

  it('keeps real periods with wider columns', () => {
    expect(() => marbles('column  2ms\ngiven  a- 4ms b-\nlater  -a---b', later)).not.toThrow()
  })

  it.each(['', '      '])('plays each scenario of a file that is indented by %j', (indent) => {
    const scenario = (title: string, role: string) =>
      `# ${title}\n\nn1 leads.  Soon.\n\n    cluster  3\n    # first\n    n1 timeout  5ms\n    n1 role  ${role}\n`.replace(
        /^(?=.)/gm,
        indent,
      )
    marbles(scenario('Right', 'f----c-L'))
    expect(() => marbles(scenario('Right', 'f----c-L') + scenario('Wrong', 'f----cL-'))).toThrow('The marbles of "Wrong" differ')
  })

  it('takes a quote and a backslash as signs', () => {
    expect(() => marbles('given  "\\--\nlater  --"\\', later)).not.toThrow()
  })

  it('says how an empty diagram begins', () => {
    expect(() => marbles('')).toThrow('begin with a row such as `cluster  3`')
  })

  it('starts a cold row at each subscription', () => {
    const twice = { run: ({ cold }: GivenRows) => ({ late: cold<string>('given').pipe(map((letter) => letter.toUpperCase())) }) }
    marbles('given  ab--|------\nlives  --^--------\nlate   --AB--|----\ngiven subscribed  --^---!', twice)
  })
})

it('prints the rows `value` and `where` so that they can be pasted', () => {
  const twice = { run: ({ hot }: GivenRows) => ({ mine: hot('given').pipe(mergeMap(() => [{ n: 1 }, { n: 2 }])) }) }
  const rows = 'value A   {"n":1}\n    value B   {"n":2}\n  where  α = AB'
  expect(() => marbles('given  a-\nmine  --', twice)).toThrow(rows)
  marbles(`given  a-\nmine  α-\n${rows}`, twice)
})
