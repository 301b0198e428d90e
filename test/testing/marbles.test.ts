import { describe, expect, it } from '@jest/globals'
import { delay, map } from 'rxjs'
import { type GivenRows, marbles } from 'rxraft/testing'

const later = { run: ({ hot, scheduler }: GivenRows) => ({ later: hot('given').pipe(delay(2, scheduler)) }) }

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

  it('refuses a row that is no stream, and a stream without a row', () => {
    expect(() => marbles('given  -a-\nlatter  ---', later)).toThrow('there is no stream latter: there are given subscribed, later')
    expect(() => marbles('gift  -a-\nlater  ---', later)).toThrow('The marbles cannot be run:\n  there is no row given: write one')
  })

  it('starts a cold row at each subscription', () => {
    const twice = { run: ({ cold }: GivenRows) => ({ late: cold<string>('given').pipe(map((letter) => letter.toUpperCase())) }) }
    marbles('given  ab--|------\nlives  --^--------\nlate   --AB--|----\ngiven subscribed  --^---!', twice)
  })
})
