import { describe, expect, it } from '@jest/globals'
import { map, NEVER, Observable, of } from 'rxjs'
import { concatMapWithBackpressure, utf8 } from '../../streams/index.js'
import type { Given } from '../../streams/server/changes/applyCh.js'
import { applyCh } from '../harnesses/mutations/scenarios/applyCh.js'
import { alone, now, type Options, seen } from './cluster.js'

const print = (given: Given<string>) => (given._tag === 'State' ? `${given.index}: ${utf8.decode(given.data)}` : given.command)

/** A server that has the commands a to e, and a snapshot of the first three. */
const compacted = (options: Partial<Options> = {}) => {
  const cluster = alone({ server: { snapshots: {}, ...options } })
  const server = cluster.lead()
  for (const letter of 'abcde') server.propose(letter)
  cluster.run(10)
  server.snapshot(4, utf8.encode('abc'))
  cluster.run(10)
  return { ...cluster, server }
}

describe('apply$', () => {
  it('gives a late subscriber the snapshot and the log, and then each command before its call ends', () => {
    const { server, run } = compacted()
    const got = seen(server.apply$, print)
    run(1)
    server.propose('f').subscribe(({ _tag }) => _tag === 'Applied' && got.push('Applied'))
    run(10)
    expect(got).toEqual(['4: abc', 'd', 'e', 'f', 'Applied'])
  })

  it('gives an early subscriber no snapshot that its own server takes', () => {
    const { lead, run } = alone({ server: { snapshots: { everyEntries: 2, take: (index) => of({ index, data: utf8.encode('?') }) } } })
    const server = lead()
    const got = seen(server.apply$, print)
    for (const letter of 'abcdefg') {
      server.propose(letter)
      run(10)
    }
    expect([got.join(''), now(server.state$)!.log.base.index]).toEqual(['abcdefg', 8])
  })

  it.each(['close', 'kill'] as const)('gives the log to a subscriber that comes after %s(), and completes', (end) => {
    const { lead, run, scheduler } = alone()
    const server = lead()
    server.propose('a')
    run(10)
    void server[end]()
    run(10)
    const got = seen(server.apply$, print)
    run(0)
    expect([got, scheduler.step()]).toEqual([['a', '|'], false])
  })

  const boom = (): never => JSON.parse('?') as never

  it.each<[string, Options['stateMachine'], string[]]>([
    ['throws', map(boom), ['a', '|']],
    ['hangs', () => NEVER, ['a']],
  ])('shows the command at which the state machine %s, also to a late subscriber', (_, stateMachine, expected) => {
    const { lead, run } = alone({ server: { stateMachine: stateMachine! } })
    const server = lead()
    seen(server.stopped$)
    const early = seen(server.apply$, print)
    server.propose('a').receive()
    run(10)
    const late = seen(server.apply$, print)
    run(10)
    expect([early, late]).toEqual([expected, expected])
  })

  it('lets a loop fall further behind than any buffer', async () => {
    const { lead, run } = alone()
    const server = lead()
    const loop = server.apply$[Symbol.asyncIterator]()
    for (let i = 0; i < 70_000; i++) server.propose('')
    run(1_000)
    let count = 0
    const reading = (async () => {
      for await (const { index } of loop) if (index === count + 2 && ++count === 70_000) break
    })()
    for (let turns = 0; count < 70_000 && turns < 1e6; turns++) {
      run(0)
      await Promise.resolve()
    }
    await reading
    expect(count).toBe(70_000)
  })

  it('pauses for a slow consumer, which gets the snapshot that has overtaken it twice', () => {
    const { server, run } = compacted()
    const resumes: (() => void)[] = []
    const got: string[] = []
    const save = (given: Given<string>) =>
      new Observable<never>((saving) => {
        got.push(print(given))
        resumes.push(() => saving.complete())
      })
    server.apply$.pipe(concatMapWithBackpressure(save)).subscribe()
    for (const [letter, index] of [
      ['f', 7],
      ['g', 8],
      ['h', 9],
    ] as const) {
      server.propose(letter)
      run(10)
      if (index < 9) server.snapshot(index, utf8.encode('all'))
      run(10)
    }
    for (let i = 0; i < 10; i++) {
      resumes.shift()?.()
      run(10)
    }
    expect(got).toEqual(['4: abc', '8: all', 'h'])
  })
})

it.each(Array.from({ length: 12 }, (_, seed) => seed + 1))(
  'subscribers that come at random moments fold apply$ into the state, and see no state from before a clean stop (%i)',
  (seed) => expect(applyCh.run(seed)).toEqual([]),
)
