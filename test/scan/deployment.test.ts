import { describe, expect, it } from '@jest/globals'
import * as t from 'io-ts'
import { concatMap, delay, distinctUntilChanged, map, of } from 'rxjs'
import { bytes, type Change, json, scanMachine, type StateMachine } from 'rxraft'
import { z } from 'zod'
import { annotate } from '../../src/raft/annotated.js'
import * as Kind from '../../src/raft/annotatedKinds.js'
import { now, seen } from '../server/cluster.js'
import { lacksOutcome } from '../../src/raft/annotated.js'
import { logIndex } from '../../src/raft/ids.js'
import { versionOf } from '../../src/raft/state/configuration.js'
import { scanCluster } from './cluster.js'
import { commandsOf, snapshotsOf } from '../given.js'

const thrice = <T>(value: T) => [value, value, value]
const print = (change: Change<unknown>) => (change._tag === 'Command' ? change.command : { state: json().decode(change.data) })

const buggy = scanMachine((sum: number, n: number) => {
  if (n === 500) throw new Error('a bug')
  return sum + n
}, 0)
const mended = scanMachine((sum: number, n: number) => sum + n, 0)

describe('an upgrade from cluster version 5', () => {
  it('keeps the log, and fixes its outcomes without a further command', () => {
    const { deploy, writeWithoutOutcomes, values, servers, run } = scanCluster({ version: 5 })
    writeWithoutOutcomes([1, 500, 2])
    deploy({ stateMachine: buggy })
    const changes = seen(servers[1]!.changes(), print)
    const commands = seen(commandsOf(servers[1]!), ({ command }) => command)
    run(10)
    expect(changes).toEqual([1, 2, { state: 3 }])
    expect(commands).toEqual([1, 500, 2])
    deploy({ stateMachine: mended })
    expect(values()).toEqual(thrice(3))
  })

  it('takes snapshots that 0.5.0 reads, until a leader has raised the log', () => {
    const { start, run, writeWithoutOutcomes, disks } = scanCluster({ version: 5 })
    writeWithoutOutcomes([1, 2, 3])
    start(0, { stateMachine: mended, snapshots: { everyEntries: 3 } })
    run(3_000)
    expect(json().decode(disks[0]!.storedSnapshot()!)).toBe(6)
  })

  it.each([true, false])('holds commands until the cluster version has risen (leaderNoop: %s)', (leaderNoop) => {
    const { start, run, send, writeWithoutOutcomes, disks } = scanCluster({ version: 5 })
    writeWithoutOutcomes([1])
    for (const i of [0, 1, 2]) start(i, { stateMachine: mended, leaderNoop, leaderWaitMs: 5_000 })
    expect(send(0, [2], 3_000)).toMatchObject([{ result: 3 }])
    run(100)
    const { log } = disks[0]!.stored()
    const commands = [...log].flatMap(({ kind, command }, i) => (kind === 'command' && i > 0 ? { command, index: logIndex(i + 1) } : []))
    const seen = commands.map(({ command, index }) => `${versionOf(log.configurationAt(index))} ${lacksOutcome(command)}`)
    expect([...new Set(seen)]).toEqual(['10 false'])
  })

  it('gives servers that differ the state of the leader, and says so', () => {
    const { deploy, writeWithoutOutcomes, values, warnings } = scanCluster({ version: 5 })
    const mixed = (i: number) => ({ stateMachine: i === 2 ? mended : buggy })
    writeWithoutOutcomes([1, 500])
    deploy(mixed)
    expect(values()).toEqual(thrice(1))
    expect(warnings.filter((line) => line.includes('differs'))).toEqual([expect.stringMatching(/^n3/)])
  })
})

describe('a field of a later seed', () => {
  const later = scanMachine(
    (state: { n: number; tags?: string[] }, tag: string | null) => void (tag === null ? delete state.tags : state.tags!.push(tag)),
    { n: 0, tags: [] },
  )
  const count = ({ n }: { n: number }) => ({ n: n + 1 })

  it.each([
    ['JSON', {}],
    ['t.strict', { codec: t.strict({ n: t.number }) }],
    ['zod', { codec: json(z.object({ n: z.number() })) }],
  ])('outlives a rollback to code with %s', (_, options) => {
    const { deploy, send, values } = scanCluster()
    const older = scanMachine(count, { n: 0 }, options)
    for (const stateMachine of [older, later, older, later]) {
      deploy({ stateMachine })
      send(0, ['ä'])
    }
    expect(values()).toEqual(thrice({ n: 2, tags: ['ä', 'ä'] }))
  })

  it('fails the commands of a binary codec that would drop it', () => {
    const { deploy, send } = scanCluster()
    const wide = { encode: ({ n, m }: { n: number; m: number }) => Uint8Array.of(n, m), decode: ([n = 0, m = 0]: Uint8Array) => ({ n, m }) }
    deploy({ stateMachine: scanMachine((state) => void state.m++, { n: 0, m: 0 }, { codec: wide }) })
    send(0, [1])
    deploy({
      stateMachine: scanMachine(
        count,
        { n: 0 },
        { codec: { encode: ({ n }: { n: number }) => Uint8Array.of(n), decode: ([n = 0]: Uint8Array) => ({ n }) } },
      ),
    })
    expect(send(0, [1])).toMatchObject([{ _tag: 'Threw', error: { message: expect.stringContaining('would drop') } }])
  })

  it('fails the commands of a codec that would drop it within an envelope', () => {
    const { deploy, send } = scanCluster()
    const { encode, decode } = json<{ data: { n: number } }>()
    const wrapping = (pick: typeof count) => ({
      codec: { encode: (data: { n: number }) => encode({ data }), decode: (text: Uint8Array) => pick(decode(text).data) },
    })
    const seed = { n: 0, tags: ['paid'] }
    deploy({
      stateMachine: scanMachine<{ n: number }, unknown>(
        () => undefined,
        seed,
        wrapping((all) => all),
      ),
    })
    send(0, [1])
    deploy({
      stateMachine: scanMachine(
        count,
        { n: 0 },
        wrapping(({ n }) => ({ n })),
      ),
    })
    expect(send(0, [1])).toMatchObject([{ _tag: 'Threw', error: { message: expect.stringContaining('would drop') } }])
  })

  it.each([2, 1_000])('does not return once a command has deleted it, with a snapshot every %d entries', (everyEntries) => {
    const { deploy, send, values } = scanCluster()
    deploy({ stateMachine: later, snapshots: { everyEntries } })
    send(0, ['a', null])
    deploy({ stateMachine: later })
    expect(values()).toStrictEqual(thrice({ n: 0 }))
  })
})

describe('a server whose codec cannot decode the state', () => {
  const release = (colours: Record<string, null>) => ({
    stateMachine: scanMachine((_: string, colour: string) => colour, 'red', { codec: t.keyof(colours) }),
    snapshots: { everyEntries: 3 },
  })
  const newer = release({ red: null, blue: null })
  const older = release({ red: null })
  const mixed = () => {
    const cluster = scanCluster()
    cluster.deploy((i) => (i === 0 ? newer : older))
    cluster.send(0, ['blue'], 500)
    return cluster
  }

  it('says so, answers no read, and goes on replicating, also from snapshots', async () => {
    const { servers, send, start, warnings, stops, run } = mixed()
    servers[2]!.kill()
    expect(send(0, thrice('blue'))).toMatchObject(thrice({ _tag: 'Applied' }))
    start(2, older)
    run(1_000)
    const calls = Promise.allSettled(
      [servers[1]!.readValue(), servers[2]!.read$(() => 1), servers[2]!.propose('blue')].map((call) => call.result()),
    )
    run(100)
    const refused = { reason: { name: 'ReadError', message: expect.stringContaining('cannot decode') } }
    expect(await calls).toMatchObject([
      refused,
      refused,
      { reason: { mayBeApplied: true, message: expect.stringContaining('was applied') } },
    ])
    send(0, ['red'], 500)
    expect(warnings.filter((line) => line.startsWith('n2'))).toEqual([
      expect.stringContaining('cannot decode'),
      expect.stringContaining('again'),
    ])
    expect([now(servers[2]!.value$), stops]).toEqual(['red', []])
  })

  it('passes the lead on until a server has it that can', () => {
    const { servers, run, leader, send } = mixed()
    const transfer = servers[0]!.transferLeadership('n2')
    while (now(transfer)?._tag !== 'Started') run(1)
    run(50)
    expect([now(transfer), ...send(1, ['red'], 3_000)]).toMatchObject([{ _tag: 'Transferred' }, { _tag: 'Applied' }])
    expect(leader()?.id).toBe('n1')
  })

  it('passes the lead on less and less often while no voter can', () => {
    const { servers, run, deploy } = mixed()
    const termsIn = (ms: number) => {
      const terms = new Set<number>()
      const watch = servers[0]!.state$.subscribe(({ currentTerm }) => terms.add(currentTerm))
      run(ms)
      watch.unsubscribe()
      return terms.size - 1
    }
    deploy(older)
    run(20_000)
    const terms = termsIn(20_000)
    expect(terms).toBeGreaterThan(1)
    // Each of the three voters hands over once in five seconds at most.
    expect(terms).toBeLessThanOrEqual(12)
  })
})

it('a leader warns of a new field that it cannot add, because the state is an instance of a class', () => {
  class Counter {
    n = 0
  }
  const counterOf = (fields: unknown) => Object.assign(new Counter(), fields)
  const codec = { encode: (state: object) => json().encode({ ...state }), decode: (data: Uint8Array) => counterOf(json().decode(data)) }
  const release = (seed: object) => ({ stateMachine: scanMachine(({ n }: Counter) => counterOf({ n: n + 1 }), counterOf(seed), { codec }) })
  const { deploy, send, warnings } = scanCluster()
  deploy(release({}))
  send(0, [1])
  expect(warnings).toEqual([])
  deploy(release({ fee: 5 }))
  expect(warnings).toContainEqual(expect.stringContaining('lacks the field fee of the seed: let its codec add'))
})

describe('a member without the scanMachine', () => {
  const text = scanMachine((_: string, length: number) => String(length).repeat(length), '')
  const small = { maxCommandBytes: 500, maxUncommittedBytes: 1_000 }

  it('gets each command and no piece, also with a state machine that answers later', () => {
    const { deploy, send, servers, scheduler, stops } = scanCluster()
    const echo: StateMachine<number> = concatMap(({ index, command }) => of({ index, result: command }).pipe(delay(30, scheduler)))
    deploy((i) => ({ ...small, codec: json(), stateMachine: [text, undefined, echo][i] }))
    const applied = seen(commandsOf(servers[1]!), ({ command }) => command)
    const changes = seen(servers[2]!.changes(), print)
    expect(send(2, [1, 2_000, -1, 3], 3_000)).toMatchObject([1, 2_000, -1, 3].map((result) => ({ result })))
    expect([applied, changes, stops]).toEqual([[1, 2_000, -1, 3], [1, 2_000, 3], []])
  })

  it('gets the plain snapshot', () => {
    const { deploy, send, servers, start, run } = scanCluster()
    deploy({ stateMachine: mended, snapshots: { everyEntries: 2 } })
    servers[2]!.kill()
    send(0, [1, 2, 3], 1_000)
    const check = ({ data }: { data: Uint8Array }) => of(json().decode(data))
    const restored = seen(snapshotsOf(start(2, { codec: json(), snapshots: { check } })), ({ data }) => json().decode(data))
    run(1_000)
    expect(restored).toEqual([6])
  })
})

it.each([[undefined], [scanMachine((count: number) => count + 1, 0)]])(
  'a command that looks like an outcome stays a command (%#)',
  (stateMachine) => {
    const { deploy, send, servers } = scanCluster()
    deploy({ codec: bytes, stateMachine })
    const forged = annotate(Kind.State, new Uint8Array(0), json().encode({ state: 7 }))
    const applied = seen(commandsOf(servers[2]!), ({ command }) => command)
    expect(send(1, [forged])).toMatchObject([{ _tag: 'Applied', result: stateMachine && 1 }])
    expect(applied).toEqual([forged])
  },
)

it.each([{}, { codec: json<{ n: number; names: string[] }>() }])('value$ emits as scan does, and keeps unchanged parts (%#)', (options) => {
  const { deploy, send, servers } = scanCluster()
  deploy({ stateMachine: scanMachine((state, n: number) => (n < 0 ? state : { ...state, n }), { n: 0, names: ['ann'] }, options) })
  const state$ = servers[1]!.value$.pipe(map((state) => state as { n: number; names: string[] }))
  const numbers = seen(state$, ({ n }) => n)
  const names = seen(state$.pipe(distinctUntilChanged((a, b) => a.names === b.names)))
  send(0, [-1, 1, 1, -1, 2])
  expect([numbers, names.length]).toEqual([[0, 1, 1, 2], 1])
})
