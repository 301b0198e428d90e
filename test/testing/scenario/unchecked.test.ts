import { describe, expect, it } from '@jest/globals'
import { lastValueFrom, map, NEVER, of } from 'rxjs'
import { json, type StateMachine } from '../../../streams/index.js'
import * as kit from '../../../streams/testing.js'
import { sameValue } from '../../../streams/testing/checkers/answers.js'
import { Checks } from '../../../streams/testing/checkers/checker.js'
import { inVirtualTime } from '../../../streams/testing/marbles.js'

/* Each of these would pass without having checked anything. */

describe('marbles', () => {
  const cluster = (rows: string) => () => kit.marbles(`cluster  3\nn1 timeout  5ms\n${rows}`)
  const same = (rows: string) => () => kit.marbles(rows, { run: ({ hot }) => ({ out: hot('in') }) })

  it.each([
    ['time  0...\nn1 role  f-------------', '▲ 5 ms'],
    ['n1 → n2  --------------', '▲ 5 ms'],
    ['time  0...\nn1 role  f 20ms', '▲ 5 ms'],
    ['time  10ms\nn1 role\tf---------', '▲ 5 ms'],
    ['time  10ms\nn1 → n9  ----------', 'there is no server n9'],
    ['time  10ms\nn9 apply  ----------', 'there is no server n9'],
    ['time  10ms\nn1 | n9  ^', 'there is no server n9'],
    ['time  10ms\nn1 → n1  ----------', 'sends nothing to itself'],
    ['time  10ms\nn1 transfer n2 --------o', 'write two spaces'],
    ['time  10ms\nn1 timeout  9ms', 'is there twice'],
    ['n1 log after', 'no time passes'],
    ['time  10ms', 'no row is checked'],
    ['', 'no time passes'],
  ])('of a cluster fail: %j', (rows, why) => {
    expect(cluster(rows)).toThrow(why)
  })

  it.each([
    ['time  0..\nin  -----a\nout  ------', '▲ 5 ms'],
    ['in  --a', 'no row is checked'],
    ['in  ---\nin  -a-\nout  ---', 'is there twice'],
  ])('of streams fail: %j', (rows, why) => {
    expect(same(rows)).toThrow(why)
  })

  it('that are true pass, whatever their ruler', () => {
    expect(cluster('n1 role  f----c-L--')).not.toThrow()
    expect(cluster('time  0...\nn1 role  f----c-L--\nn1 → n2  ----')).not.toThrow()
    expect(same('in  a|\nout  a|')).not.toThrow()
  })

  it('in an async function fail', () => {
    expect(() => inVirtualTime((() => Promise.resolve()) as () => void)).toThrow('must not be async')
  })
})

describe('linearizability', () => {
  const get = { client: 1, call: 0, return: 1, input: { _tag: 'Get' }, output: 'never written' } as const

  it.each([() => false, () => Promise.resolve([])])('needs states from its model', (step) => {
    expect(() => kit.checkLinearizability([get], { ...kit.keyValueModel, step: step as never })).toThrow('must return an array of states')
  })

  it('needs the output of a read, and limits that are numbers', () => {
    expect(() => kit.checkLinearizability([{ ...get, output: undefined as never }], kit.keyValueModel)).toThrow('without an output')
    expect(() => kit.linearizable(kit.keyValueModel, { maxOperations: Number.NaN })).toThrow('maxOperations: must be a number')
  })
})

describe('checkers', () => {
  it.each([
    [new Date(1), new Date(2)],
    [new Map([[1, 1]]), new Map([[1, 2]])],
    [new Set([1]), new Set([2])],
    [new Error('a'), new Error('b')],
    [Promise.resolve(1), Promise.resolve(2)],
    [[], {}],
  ])('tell %p from %p', (a, b) => {
    expect(sameValue({ a }, { a: b })).toBe(false)
  })

  it('find equal contents the same', () => {
    const answer = () => [new Date(1), new Map([[1, new Set([Uint8Array.of(1)])]]), new Error('a')]
    expect(sameValue(answer(), answer())).toBe(true)
  })

  it('refuse a check that would never be asked, no check, and values of another stream', async () => {
    expect(() => new Checks([() => ({ name: 'mine', see: () => 'wrong' }) as never])).toThrow('must have a bit of Moved')
    await expect(lastValueFrom(NEVER.pipe(kit.checking()))).rejects.toThrow('at least one check')
    await expect(lastValueFrom(of({ at: 0 } as unknown as kit.Seen).pipe(kit.observed()))).rejects.toThrow('use seenOf')
    expect(() => kit.recovers({ leaderMs: Number.NaN })).toThrow('leaderMs: must be a number')
    expect(() => kit.record({ maxSteps: Number.NaN })).toThrow('maxSteps: must be a number')
  })
})

describe('a simulation', () => {
  const answering = (result: () => unknown) => {
    const stateMachine = (): StateMachine<number> => map(({ index }) => ({ index, result: result() }))
    return { codec: json<number>(), stateMachine, command: (_: unknown, client: number, n: number) => client * 1e6 + n, retries: false }
  }
  const run = (workload: object) => kit.simulate(1, { forMs: 2_000, faults: {}, workload: () => workload as never })

  it('finds a state machine that answers with the time', () => {
    let time = 0
    expect(run(answering(() => new Date(time++))).violation?.name).toContain('same state')
  })

  it('refuses an async comparison, and a model without a history', () => {
    expect(run({ ...answering(() => 1), same: () => Promise.resolve(false) }).violation?.message).toContain('must not be async')
    expect(() => run({ ...answering(() => 1), linearizable: kit.keyValueModel })).toThrow('must have operation beside linearizable')
  })
})

it.each([
  ['did you mean workload?', () => kit.simulate(1, { workLoad: () => null } as object)],
  ['did you mean terms?', () => kit.search({ term: 3 } as object)],
  ['seed: must be a number', () => kit.seeded(undefined as never)],
  ['servers: is not an option: there are size', () => new kit.ClusterByHand({ servers: 3 } as never)],
  ['there is no server n9', () => kit.transcript('cluster 3\ncut n1 | n9')],
])('a typo is an error: %s', (sentence, act) => {
  expect(act).toThrow(sentence)
})
