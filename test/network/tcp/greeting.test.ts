import { describe, expect, it } from '@jest/globals'
import * as fc from 'fast-check'
import { either } from 'fp-ts'
import { runsOlderRelease } from '../../../src/raft/state/version.js'
import { BehaviorSubject } from 'rxjs'
import { type Incarnation, type NodeId, nodeId } from '../../../src/raft/ids.js'
import { type Configuration, votersOnly } from '../../../src/raft/state/configuration.js'
import type { LastRun, Run } from '../../../src/raft/state/runs.js'
import { DataDirectories } from '../../../streams/network/tcp/dataDirectories.js'
import {
  commonVersion,
  type Greeting,
  greetingTo,
  helloFrame,
  checkGreeting,
  readGreeting,
  versionsOf,
  welcomeFrame,
} from '../../../streams/network/tcp/greeting.js'
import { advice, closeFrame, readClose, refusalBy } from '../../../streams/network/tcp/refusal.js'
import { unknownUser } from '../../../streams/network/network.js'
import { settingsFor, tcpSettings } from '../../../streams/network/tcp/options.js'
import { greeting, host, incarnationOf, named } from './cluster.js'

const settings = settingsFor(
  unknownUser,
  tcpSettings({
    id: 'n1',
    clusterId: 'test',
    incarnation: incarnationOf('a'),
    listen: { host, port: 0 },
    peers: { n2: { host, port: 1 } },
    constants: { electionTimeoutMinMs: 300 },
  }),
)
const constants = { ...greeting.constants, electionTimeoutMinMs: 300 }
const good: Greeting = { ...greeting, constants }
const bytes = (json: unknown): Uint8Array => Buffer.from(JSON.stringify(json))

describe('a greeting', () => {
  it('has the same bytes as always', () => {
    expect(
      Buffer.from(helloFrame(greetingTo('n2' as NodeId, settings)))
        .subarray(5)
        .toString(),
    ).toBe(
      '{"rxraft":5,"oldest":5,"clusterId":"test","from":"n1","incarnation":"aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa","to":"n2",' +
        '"constants":{"electionTimeoutMinMs":300,"maxFrameBytes":16777216}}',
    )
  })

  it('is read back, with any additions of later versions', () => {
    expect(readGreeting(bytes({ ...good, later: true }), settings)).toEqual(either.right({ ...good, later: true }))
  })

  it.each([
    ['no JSON', Buffer.from('{'), 'frame', 'the greeting is not understood: it is not JSON'],
    ['no greeting', bytes(null), 'frame', 'the greeting is not understood: Greeting is null, not Greeting'],
    [
      'a wrong field',
      bytes({ ...good, incarnation: 'xyz' }),
      'frame',
      'the greeting is not understood: incarnation is a string of 3 characters, not Incarnation',
    ],
    [
      'another version, whatever else it says',
      bytes({ rxraft: 2, hello: 'n1' }),
      'version',
      `n1 speaks version 5 of the protocol and was greeted in version 2: the other server ${runsOlderRelease}.`,
    ],
    [
      'only later versions',
      bytes({ ...good, rxraft: 9, oldest: 6 }),
      'version',
      'n1 speaks version 5 of the protocol and was greeted in versions 6 to 9: run versions of rxraft that understand each other.',
    ],
  ])('that is %s is refused', (_, payload, code, reason) => {
    expect(readGreeting(payload, settings)).toEqual(either.left({ code, reason }))
  })

  it.each([
    { a: [1, 3], b: [2, 5], common: 3 },
    { a: [2, 5], b: [1, 3], common: 3 },
    { a: [3, 3], b: [3, 3], common: 3 },
    { a: [1, 9], b: [4, 4], common: 4 },
    { a: [1, 2], b: [3, 4], common: null },
    { a: [3, 4], b: [1, 2], common: null },
    { a: [1, 9], b: [5, 4], common: null },
  ] as const)('offers a range of versions: of $a and $b it is $common', ({ a: [min, max], b, common }) => {
    expect(commonVersion({ min, max }, { min: b[0], max: b[1] })).toBe(common)
  })

  it('may say that another data directory is recorded, but not which', () => {
    const payload = welcomeFrame({ ...good, named: false }).subarray(5)
    expect(readGreeting(payload, settings)).toEqual(either.right({ ...good, named: false }))
    expect(readGreeting(bytes({ ...good, named: incarnationOf('a') }), settings)).toEqual(
      either.left({
        code: 'frame',
        reason: 'the greeting is not understood: named/boolean is a string of 32 characters, not boolean',
      }),
    )
  })

  it('of a server that also speaks newer versions is understood', () => {
    const newer = { ...good, rxraft: 9 }
    expect(readGreeting(bytes(newer), settings)).toEqual(either.right(newer))
  })

  it('without an oldest version offers one version', () => {
    expect(versionsOf({ rxraft: 2 })).toEqual({ min: 2, max: 2 })
    expect(versionsOf({ rxraft: 5, oldest: 3 })).toEqual({ min: 3, max: 5 })
  })

  it('of any bytes never throws', async () => {
    await fc.assert(
      fc.property(
        fc.oneof(
          fc.uint8Array({ maxLength: 300 }),
          fc.json().map((text) => Uint8Array.from(Buffer.from(text))),
        ),
        (noise) => {
          expect(either.isLeft(readGreeting(noise, settings))).toBe(true)
          expect(readClose(noise)).toBeNull()
        },
      ),
    )
  })
})

describe('a rejection', () => {
  it('is not raised if everything is right', () => {
    expect(checkGreeting(good, settings)).toBeNull()
  })

  it('is not raised to an unknown server: the lists neither admit nor refuse servers', () => {
    for (const from of ['n9', 'constructor'].map(nodeId)) expect(checkGreeting({ ...good, from }, settings)).toBeNull()
  })

  it.each<[string, Partial<Greeting>, string, string]>([
    [
      'another cluster',
      { clusterId: 'shop\u001b[2J' },
      'cluster',
      'n1 belongs to cluster "test" and n2 to cluster "shop\\u001b[2J": correct the address that leads from one to the other.',
    ],
    ['another receiver', { to: 'n3' }, 'name', 'this is n1, but n2 meant to reach "n3": correct the address that n2 has for it.'],
    [
      'our own name',
      { from: 'n1' as NodeId },
      'name',
      'there are two servers called n1: stop one of them, or give it another id and data directory.',
    ],
    [
      'another constant',
      { constants: { ...constants, electionTimeoutMinMs: 150 } },
      'constants',
      'electionTimeoutMinMs is 300 at n1 and 150 at n2: give all servers of the cluster the same.',
    ],
    [
      'a missing constant',
      { constants: greeting.constants },
      'constants',
      'electionTimeoutMinMs is 300 at n1 and not set at n2: give all servers of the cluster the same.',
    ],
    [
      'an additional constant',
      { constants: { ...constants, leases: true } },
      'constants',
      'leases is not set at n1 and true at n2: give all servers of the cluster the same.',
    ],
    [
      'another limit',
      { constants: { ...constants, maxFrameBytes: 5 } },
      'constants',
      'maxFrameBytes is 16777216 at n1 and 5 at n2: give all servers of the cluster the same.',
    ],
    [
      'a constant with the name of a prototype',
      { constants: { ...constants, ['__proto__']: 1 } },
      'constants',
      '__proto__ is not set at n1 and 1 at n2: give all servers of the cluster the same.',
    ],
  ])('to %s says what to do', (_, wrong, code, reason) => {
    expect(checkGreeting({ ...good, ...wrong }, settings)).toEqual({ code, reason })
  })
})

describe('the data directory of a greeting', () => {
  const n2 = nodeId('n2')
  const [a, b] = [incarnationOf('a') as Incarnation, incarnationOf('b') as Incarnation]
  const known = (configuration: Configuration | null, reached: Incarnation | null = null): DataDirectories => {
    const directories = new DataDirectories(new BehaviorSubject(configuration))
    if (reached !== null) directories.reached(n2, reached)
    return directories
  }
  const nobodyNamed = votersOnly([nodeId('n1'), n2])
  const bothNamed = named({ n1: 'a', n2: 'a' })

  it.each([
    ['it is the one that was reached', nobodyNamed, b, null],
    ['none is named and none was reached', nobodyNamed, null, null],
    ['another is named: the new one may be the only source of the entry that names it', bothNamed, null, null],
    ['another is named and was reached', bothNamed, a, null],
    [
      'none is named and another was reached',
      nobodyNamed,
      a,
      `n2 calls with the data directory ${b}, but ${a} answered at the address of n2: stop one of two servers called n2, or correct that address. If n2 has just got a new disk, this passes by itself.`,
    ],
  ] as const)('is compared with the one that our own call has reached, while none is recorded: %s', (_, configuration, reached, reason) => {
    expect(known(configuration, reached).rejection(n2, b)).toEqual(reason === null ? null : { code: 'incarnation', reason })
  })

  it('that differs from the recorded one is reported once, however often the configuration changes', () => {
    const configuration$ = new BehaviorSubject<Configuration | null>(null)
    const reported: string[] = []
    new DataDirectories(configuration$)
      .superseded(n2, () => ({ incarnation: b, run: null }))
      .subscribe(({ reason }) => reported.push(reason))
    for (const next of [nobodyNamed, named({ n2: 'b' })]) configuration$.next(next)
    expect(reported).toEqual([])
    for (const next of [bothNamed, named({ n2: 'b' }), bothNamed]) configuration$.next(next)
    expect(reported).toEqual([
      `n2 comes with the data directory ${b}, but the configuration names ${a}. No vote and no acknowledgement of it counts: ` +
        'a server that lost its disk forgot both. Start n2 with its former data directory. If that is lost, admit the new one in its place: ' +
        '`rxraft member readmit n2`.',
    ])
  })
})

describe('a server whose run is known', () => {
  const [n2, a] = [nodeId('n2'), incarnationOf('a') as Incarnation]
  const run: Run = { number: 4, nonce: '00112233445566778899aabbccddeeff', found: 70, written: 90 }
  const next: Run = { number: 5, nonce: 'ffeeddccbbaa99887766554433221100', found: 90, written: 90 }
  const older = { ...next, found: 80, written: 80 }
  const knowing = (lastRuns$: BehaviorSubject<ReadonlyArray<LastRun>>) =>
    new DataDirectories(new BehaviorSubject<Configuration | null>(null), lastRuns$)

  it('is refused if it begins with an older copy of its data directory', () => {
    const directories = knowing(new BehaviorSubject<ReadonlyArray<LastRun>>([{ id: n2, incarnation: a, run }]))
    expect(directories.copied(n2, { incarnation: a, run: older })?.code).toBe('copy')
    for (const other of [run, next, null]) expect(directories.copied(n2, { incarnation: a, run: other })).toBeNull()
    expect(directories.copied(nodeId('n3'), { incarnation: a, run: older })).toBeNull()
  })

  it('loses its connection when a later run of the same data directory is heard', () => {
    const lastRuns$ = new BehaviorSubject<ReadonlyArray<LastRun>>([{ id: n2, incarnation: a, run }])
    let ends = 0
    knowing(lastRuns$)
      .followed(n2, () => ({ incarnation: a, run }))
      .subscribe(() => ends++)
    lastRuns$.next([{ id: n2, incarnation: a, run: { ...run, written: 95 } }])
    expect(ends).toBe(0)
    lastRuns$.next([{ id: n2, incarnation: a, run: next }])
    expect(ends).toBe(1)
  })
})

describe('a refusal', () => {
  const codes = ['certificate', 'version', 'cluster', 'name', 'constants', 'incarnation', 'timeout', 'frame', 'message', 'limit'] as const

  it.each(codes)('for %s holds only its code, and becomes advice at the other end', (code) => {
    const payload = closeFrame(code).subarray(5)
    expect(Buffer.from(payload).toString()).toBe(`{"code":"${code}"}`)
    expect(readClose(payload)).toBe(code)
    expect(advice(code, nodeId('n2'), nodeId('n1'))).toMatch(/n1.*: \w.*\.$|: .*n1.*\.$/)
  })

  it.each([
    [null, 'frame'],
    ['frame', 'frame'],
    ['message', 'message'],
    ['limit', 'limit'],
    ['copy', 'handshake'],
    ['token', 'handshake'],
  ] as const)('for %s is told where it arrives as %s: it is the caller that runs from a copy', (code, kind) => {
    const reason = `n1 hung up: ${advice(code, nodeId('n2'), nodeId('n1'))}`
    expect(refusalBy(nodeId('n1'), code, nodeId('n2'))).toEqual({ _tag: 'Rejected', from: 'n1', kind, reason })
  })

  it('with an unknown code is still a refusal', () => {
    expect(readClose(bytes({ code: 'because' }))).toBeNull()
    expect(readClose(bytes({ kind: 'limit', reason: 'an older version said so' }))).toBeNull()
    expect(advice(null, nodeId('n2'), nodeId('n1'))).toBe(
      'the reason that n1 gave is not understood: run versions of rxraft that understand each other.',
    )
  })
})

it('a greeting is refused if its run is of a release before 0.9.0, and never for the lack of a run', () => {
  const run = { number: 1, nonce: 'a'.repeat(32), found: 0, written: 0 }
  const refusal = { code: 'version', reason: expect.stringMatching(/to 0\.9\.0 first, or stop all/) }
  const runs = [run, { ...run, version: 8 }, { ...run, version: 9 }, undefined]
  expect(runs.map((run) => checkGreeting({ ...good, ...(run && { run }) }, settings))).toEqual([refusal, refusal, null, null])
})
