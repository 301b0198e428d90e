import { describe, expect, it } from '@jest/globals'
import type { Observable } from 'rxjs'
import { scanMachine } from '../../streams/index.js'
import type { ChangesOptions } from '../../streams/sinks.js'
import { counter, running } from '../products/store/cluster.js'
import { scanCluster } from '../scan/cluster.js'
import { alone, cluster, seen } from './cluster.js'

interface Reading {
  readonly read: (options: ChangesOptions) => Observable<{ _tag: string; position: string; isGap?: boolean }>
  readonly write: () => unknown
  readonly run: (ms: number) => void
  readonly isolate: () => void
  readonly heal: () => void
  readonly readAtLeader: () => Observable<{ position: string }>
}

const scanWith = (method: 'changes' | 'outcomes') => (): Reading => {
  const { deploy, send, servers, run, network } = scanCluster()
  deploy({ stateMachine: scanMachine((sum: number, n: number) => sum + n, 0) })
  const faults = { isolate: () => network.isolate('n2'), heal: () => network.heal() }
  return {
    read: (options) => servers[1]![method](options),
    readAtLeader: () => servers[0]![method](),
    write: () => send(0, [1]),
    run,
    ...faults,
  }
}

const store = (): Reading => {
  const { leader, followers, run, network } = running({ counter })
  const [first, reader] = [leader(), followers()[0]!]
  const write = () => {
    first.dispatch(counter.added(1))
    run(200)
  }
  const faults = { isolate: () => network.isolate(reader.id), heal: () => network.heal() }
  return { read: (options) => reader.changes(options), readAtLeader: () => first.changes(), write, run, ...faults }
}

const print = ({ _tag, isGap }: { _tag: string; isGap?: boolean }) => (isGap === true ? 'Gap' : _tag)

describe.each([
  ['outcomes() of a scan', scanWith('outcomes')],
  ['changes() of a scan', scanWith('changes')],
  ['changes() of a store', store],
])('%s', (_, begin) => {
  const foreign = ['0000000000000002@99999', '0000000000004711@1', '0000000000000003@.abc']
  const malformed = ['', '4711', 'grüß 😀', '9999999999999999@1', 7, ['a', 'b']] as string[]

  it.each([...foreign, ...malformed])('with fromNow begins with the present state in place of the position %j', (after) => {
    const { read, write, run } = begin()
    for (let i = 0; i < 3; i++) write()
    const got = seen(read({ after, fromNow: true }), print)
    run(1_000)
    write()
    expect(got).toEqual(['Gap', 'Command'])
  })

  it('without fromNow fails at such a position', () => {
    const { read, write, run } = begin()
    for (let i = 0; i < 3; i++) write()
    const got = foreign.map((after) => seen(read({ after })))
    run(1_000)
    expect(got).toEqual(foreign.map(() => ['#']))
    expect(() => read({ after: '4711' })).toThrow('such as "0000000000000042@7", not "4711"')
  })

  it('with fromNow waits at a server that is only behind the position', () => {
    const { read, readAtLeader, write, run, isolate, heal } = begin()
    isolate()
    const positions = seen(readAtLeader(), ({ position }) => position)
    write()
    const got = seen(read({ after: positions.at(-1), fromNow: true }), print)
    write()
    run(1_000)
    expect(got).toEqual([])
    heal()
    run(3_000)
    expect(got).toEqual(['Command'])
  })
})

describe('fromNow at a plain server', () => {
  const commandOf = (change: { _tag: string; command?: string }) => change.command ?? change._tag

  it('skips what the server knows to be committed, and emits no state', () => {
    const { elect, run } = cluster()
    const { leader, followers } = elect()
    leader.propose('past')
    run(200)
    const got = [leader, ...followers].map((server) => seen(server.changes({ fromNow: true }), commandOf))
    leader.propose('new')
    run(200)
    expect(got).toEqual([['new'], ['new'], ['new']])
  })

  it('skips the replay after a start, and misses no command of the first leader', () => {
    const { lead, create, run } = alone()
    const former = lead()
    former.propose('past')
    run(10)
    former.kill()
    const server = create('n1')
    const got = seen(server.changes({ fromNow: true }), commandOf)
    server.role$.subscribe((role) => role === 'Leader' && void server.propose('new'))
    server.start()
    run(1_000)
    expect(got).toEqual(['new'])
  })

  it('fails at a malformed or foreign position, because no state can take its place', () => {
    const { lead, run } = alone()
    const server = lead()
    const got = seen(server.changes({ after: '0000000000004711@1', fromNow: true }))
    run(1_000)
    expect(got).toEqual(['#'])
    expect(() => server.changes({ after: '4711', fromNow: true })).toThrow('not "4711"')
  })
})
