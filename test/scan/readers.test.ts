import { describe, expect, it } from '@jest/globals'
import * as t from 'io-ts'
import { catchError, map, type Observable } from 'rxjs'
import { type Change, type ChangesError, json, scanMachine } from 'rxraft'
import { seen } from '../server/cluster.js'
import { scanCluster } from './cluster.js'
import { commandsOf } from '../given.js'

const print = (change: Change<unknown>) => (change._tag === 'Command' ? change.command : { state: json().decode(change.data) })
const commandsIn = (message$: Observable<{ command: unknown }>) => seen(message$, ({ command }) => command)
const stateMachine = scanMachine((sum: number, n: unknown) => sum + Number(n), 0)

describe('a command that the codec refuses', () => {
  const strict = { stateMachine, codec: json(t.number) }

  it('fails the readers that promise every command, and they can resume behind it', () => {
    const { deploy, send, servers, run, stops, warnings } = scanCluster()
    deploy((i) => (i === 1 ? strict : { stateMachine }))
    const server = servers[1]!
    const read = () => [
      seen(server.changes(), print),
      seen(server.changes().pipe(catchError((error: unknown) => server.changes({ after: (error as ChangesError).position }))), print),
    ]
    const live = read()
    send(0, [1, '2', 3])
    const replayed = read()
    run(10)
    expect(live.map(String)).toEqual(['1,#', '1,3'])
    expect([replayed, stops, warnings]).toEqual([live, [], []])
  })

  it.each([stateMachine, undefined])('is left out of apply$, with one warning (%#)', (machine) => {
    const { deploy, send, servers, run, stops, warnings } = scanCluster()
    deploy((i) => (i === 1 ? { ...strict, stateMachine: machine } : { stateMachine }))
    const applied = commandsIn(commandsOf(servers[1]!))
    send(0, [1, '2', '3', 4])
    const late = commandsIn(commandsOf(servers[1]!))
    run(10)
    expect([applied, late, stops, warnings]).toEqual([[1, 4], [1, 4], [], [expect.stringContaining('apply$ leaves out')]])
  })

  it('stops the server if it has no outcome', () => {
    const { deploy, writeWithoutOutcomes, stops } = scanCluster({ version: 5 })
    writeWithoutOutcomes(['2'])
    deploy((i) => (i === 1 ? { ...strict, stateMachine } : { stateMachine }))
    expect(stops).toEqual([expect.stringMatching(/^n2.*cannot be decoded/)])
  })

  it("stops the server if a user's own state machine needs it", () => {
    const { deploy, send, servers, stops } = scanCluster()
    const own = map(({ index }: { index: number }) => ({ index, result: null }))
    deploy((i) => (i === 1 ? { ...strict, stateMachine: own } : { stateMachine }))
    commandsIn(commandsOf(servers[1]!))
    send(0, ['2'])
    expect(stops).toEqual([expect.stringMatching(/^n2.*cannot be decoded/)])
  })
})

it('each State has the new fields of the seed', () => {
  const { deploy, send, servers, run } = scanCluster()
  const release = (fields: object) => ({ stateMachine: scanMachine((state) => void state.n++, { n: 0, ...fields }) })
  deploy({ ...release({}), snapshots: { everyEntries: 2 } })
  send(0, [1, 1])
  deploy(release({ a: 1 }))
  deploy(release({ a: 1, b: 2 }))
  const changes = seen(servers[1]!.changes(), print)
  run(50)
  expect(changes).toEqual(Array(3).fill({ state: { n: 2, a: 1, b: 2 } }))
})

describe('changes({ fromNow: true })', () => {
  it('gives one State and each later command, whenever it begins', () => {
    const { deploy, send, servers, run } = scanCluster()
    deploy({ stateMachine })
    const feeds = Array.from({ length: 30 }, (_, i) => {
      const feed = seen(servers[i % 3]!.changes({ fromNow: true }), print)
      send(0, [1], 3)
      return feed
    })
    run(500)
    for (const feed of feeds) expect(feed).toEqual([{ state: 31 - feed.length }, ...feed.slice(1).map(() => 1)])
    expect(feeds[0]!.length).toBeGreaterThan(20)
  })

  it.each([true, false])('waits until a server that starts has replayed its log (leaderNoop: %s)', (leaderNoop) => {
    const { deploy, send, start, run } = scanCluster()
    deploy({ stateMachine, leaderNoop })
    send(0, [1, 2])
    const changes = seen(start(1, { stateMachine, leaderNoop }).changes({ fromNow: true }), print)
    run(1_000)
    send(0, [4])
    expect(changes).toEqual([{ state: 3 }, 4])
  })

  it('resumes after a position, also after that of the seed', () => {
    const { deploy, send, servers, run } = scanCluster()
    deploy({ stateMachine })
    const positions = seen(servers[0]!.changes({ fromNow: true }), ({ position }) => position)
    run(100)
    send(0, [1, 2])
    const feeds = positions.map((after) => seen(servers[1]!.changes({ after, fromNow: true }), print))
    run(100)
    expect(feeds).toEqual([[1, 2], [2], []])
  })

  it('completes if the server closes before it has a leader', () => {
    const { start, run } = scanCluster()
    const server = start(0, { stateMachine })
    const changes = seen(server.changes({ fromNow: true }))
    run(500)
    server.close()
    run(2_000)
    expect(changes).toEqual(['|'])
    expect(() => server.changes({ fromNow: 'yes' as never })).toThrow('fromNow: must be true or false')
  })
})
