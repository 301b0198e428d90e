import { describe, expect, it } from '@jest/globals'
import { filter, from, map, mergeMap, NEVER, type Observable, tap } from 'rxjs'
import { z } from 'zod'
import { IdempotencyError, json, type OpenStorage, scanMachine, type ScanServer } from 'rxraft'
import { answer, decline } from 'rxraft/store'
import { annotationIn, kindIn } from '../../src/raft/annotated.js'
import { KeyedResent } from '../../src/raft/annotatedKinds.js'
import type { Message } from '../../src/raft/messages.js'
import { decodeUtf8 } from '../../src/platform.js'
import { raftFamilies } from '../../streams/server/metrics/metricFamilies.js'
import { now } from '../server/cluster.js'
import { type Create, ids, scanCluster, thisRelease } from './cluster.js'
import { isForBackup } from '../../streams/server/changes/changes.js'
import { progressOf } from '../progress.js'

const seen = <T, S = T>(stream$: Observable<T>, print = (value: T) => value as unknown as S): S[] => {
  const values: S[] = []
  progressOf(stream$).subscribe((value) => values.push(print(value)))
  return values
}

const sum = scanMachine((total: number, n: number) => answer(total + n, total + n), 0)

/** `route` replaces each message that a server sends by any number of messages. */
const keyedCluster = (
  options: object | ((i: number) => object) = { stateMachine: sum },
  faults: Parameters<typeof scanCluster>[0] = {},
) => {
  const cluster = scanCluster(faults)
  const link = { route: (message: Message): Message[] => [message] }
  const create: Create = ({ network, ...rest }) =>
    thisRelease({ ...rest, network: (message$, user) => network(message$.pipe(mergeMap((one) => link.route(one))), user) })
  const server = (i: number) => cluster.servers[i] as ScanServer<unknown, unknown, unknown, unknown, unknown>
  const call = (i: number, command: unknown, idempotencyKey: string) => server(i).propose(command, { idempotencyKey })
  const once = (i: number, command: unknown, key: string, ms = 200) => {
    const events = seen(call(i, command, key))
    cluster.run(ms)
    return events[0]
  }
  const metrics = (i: number) => {
    const all = seen(server(i).metrics$)
    cluster.run(1)
    return all[0]!
  }
  const redeploy = (next = options) => cluster.deploy(next, create)
  redeploy()
  /** Starts a server again, with a storage whose methods `change` replaces. */
  const restart = (i: number, change = (open: OpenStorage) => open) =>
    cluster.start(i, { ...(options as object), storage: { open: () => cluster.disks[i]!.open().pipe(map(change)) } }, create)
  return { ...cluster, link, server, call, once, metrics, redeploy, restart }
}

const indeterminate = { _tag: 'Indeterminate', index: null }

describe('a repeat', () => {
  const rules = (total: number, n: number) => {
    if (n === 0) throw new RangeError(`zero at ${total}`)
    return n < 0 ? decline({ total }) : answer(total + n, total + n)
  }

  it('gets the first answer, reason or error at any server, also after a snapshot and a restart', () => {
    const { once, send, redeploy, values, server } = keyedCluster({
      stateMachine: scanMachine(rules, 0),
      snapshots: { everyEntries: 5 },
    })
    const all = (i: number) => [once(i, 5, 'zähler 🗝\t\n'), once(i, -1, 'b'), once(i, 0, 'c')]
    const first = [
      { _tag: 'Applied', result: 5 },
      { _tag: 'Declined', reason: { total: 5 } },
      { _tag: 'Threw', error: { name: 'RangeError', message: 'zero at 5' } },
    ]
    expect(all(1)).toMatchObject(first)
    send(0, Array<number>(10).fill(1))
    expect([0, 1, 2].map(all)).toMatchObject([first, first, first])
    send(0, Array<number>(10).fill(1))
    redeploy()
    expect(now(server(0).state$)!.log.base.index).toBeGreaterThan(5)
    expect([all(2), values()]).toMatchObject([first, [25, 25, 25]])
  })

  it.each<[string, unknown, string, string?]>([
    ['several lines', new TypeError('Invalid order:\n- no \\n address'), 'TypeError'],
    ['no message', new Error(), 'Error'],
    ['4,000 characters', new Error('x'.repeat(4_000)), 'Error'],
    ['a name with a space', Object.assign(new Error('late'), { name: 'Time out' }), 'Time out'],
    ['a string', 'Order: gone', 'Error', 'Order: gone'],
  ])('gets the message of the first error, as outcomes() does: %s', (...[, thrown, name, message = (thrown as Error).message]) => {
    const stateMachine = scanMachine(() => {
      throw thrown
    }, 0)
    const { once, server, run } = keyedCluster({ stateMachine })
    once(0, 1, 'a')
    expect(once(1, 1, 'a')).toMatchObject({ _tag: 'Threw', error: { name, message } })
    const outcomes = seen(server(2).outcomes())
    run(100)
    expect(outcomes).toMatchObject([{ outcome: 'Threw', message }])
  })

  it('gets a short reason or message in place of a long one, also after a snapshot', () => {
    const long = 'x'.repeat(50_000)
    const refusing = (_: number, n: number) => {
      if (n === 0) throw new RangeError(long)
      return n < 0 ? decline({ long }) : n
    }
    const { once, send, metrics, redeploy } = keyedCluster({ stateMachine: scanMachine(refusing, 0), snapshots: { everyEntries: 5 } })
    const both = () => [once(1, -1, 'a'), once(1, 0, 'b')]
    expect(both()).toMatchObject([{ reason: { long } }, { error: { message: long } }])
    const short = [
      { _tag: 'Declined', reason: expect.stringContaining('not remembered') },
      { _tag: 'Threw', error: { name: 'RangeError', message: `${long.slice(0, 500)}…` } },
    ]
    expect(both()).toMatchObject(short)
    expect([0, 1, 2].map((i) => metrics(i).idempotencyKeys!.bytes < 1_000)).toEqual([true, true, true])
    send(0, Array<number>(10).fill(1))
    redeploy()
    expect(both()).toMatchObject(short)
  })

  it('compares the option fingerprint in place of the command, if both calls have one', () => {
    const { server, run } = keyedCluster()
    const ending = (n: number, idempotencyKey: string, fingerprint?: string) => {
      const call = server(1).propose(n, { idempotencyKey, fingerprint })
      run(100)
      return now(call)
    }
    const [first, other] = [expect.objectContaining({ result: 1 }), { _tag: 'DifferentCommand' }]
    expect([ending(1, 'a', 'POST 1'), ending(2, 'a', 'POST 1'), ending(1, 'a', 'POST 2')]).toEqual([first, first, other])
    expect([ending(1, 'a'), ending(2, 'a')]).toEqual([first, other])
    expect([ending(0, 'b'), ending(0, 'b', 'POST 0'), ending(2, 'b', 'POST 0')]).toEqual([first, first, other])
    expect(() => ending(1, 'a', 7 as never)).toThrow(/fingerprint.*a string/)
    expect(() => server(1).propose(1, { fingerprint: 'POST' } as never)).toThrow('give idempotencyKey too')
  })

  it('applies once within one batch, and no stream emits it', () => {
    const { call, run, server, metrics } = keyedCluster()
    const streams = [server(1).apply$, server(1).changes(), server(1).outcomes()] as Observable<{ command?: unknown }>[]
    const read = streams.map((stream$) => seen(stream$, ({ command }) => command))
    const calls = [call(1, 1, 'a'), call(1, 1, 'a'), call(1, 2, 'b'), call(1, 1, 'a')].map((call$) => seen(call$))
    run(200)
    expect(calls).toMatchObject([1, 1, 3, 1].map((result) => [{ _tag: 'Applied', result }]))
    expect(read.map(String)).toEqual(['1,2', '1,2', '1,2'])
    expect(metrics(1).proposals).toMatchObject({ applied: 2, repeated: 2, pending: 0 })
  })

  const selecting = (result: ((total: number) => unknown) | undefined) =>
    keyedCluster({ stateMachine: scanMachine((total: number, n: number) => total + n, 0, result && { result }) })

  it.each([
    ['the state is no result', undefined],
    ['a selected value', (total: number) => ({ total, none: undefined })],
    ['undefined', () => undefined],
    ['bytes', (total: number) => Uint8Array.of(total)],
    ['65,536 characters', (total: number) => `${total}`.padEnd(65_534, 'ä')],
    ['65,535 characters of small parts', (total: number) => Array<number>(32_767).fill(total)],
  ])('gets the result of the first call, and never one from a later state: %s', (_, result: ((total: number) => unknown) | undefined) => {
    const { once, send } = selecting(result)
    const first = once(1, 1, 'a')
    send(0, [1])
    const expected = { _tag: 'Applied', index: expect.any(Number), result: result?.(1) }
    expect([first, once(0, 1, 'a'), once(2, 1, 'a')]).toEqual([expected, expected, expected])
  })

  it.each([
    ['one character more', (total: number) => `${total}`.padEnd(65_535, 'ä'), 'answer with an id instead'],
    ['a Map', (total: number) => new Map([[total, 1]]), 'the result is an object of the class Map'],
  ])('fails as the first call did if the table cannot keep the result: %s', (_, result, words) => {
    const { once, values } = selecting(result)
    const threw = { _tag: 'Threw', error: { message: expect.stringContaining(words) } }
    expect([once(1, 1, 'a'), once(0, 1, 'a'), values()]).toMatchObject([threw, threw, [0, 0, 0]])
  })

  it('resolves result() with a long answer', async () => {
    const { once, call, run } = keyedCluster({ stateMachine: scanMachine(() => answer('x'.repeat(5_000), 1), 0) })
    once(0, 1, 'a')
    const repeat = call(0, 1, 'a')
    run(100)
    await expect(repeat.result()).resolves.toHaveLength(5_000)
  })

  it('finds the key of a change that was cut into pieces', () => {
    const stateMachine = scanMachine((_: string, n: number) => answer(n, String(Math.random()).repeat(300)), '')
    const { once, values, redeploy } = keyedCluster({ stateMachine, maxCommandBytes: 500, maxBytesPerMessage: 1_000 })
    once(1, 7, 'a', 500)
    const first = values()
    redeploy()
    expect([once(2, 7, 'a'), values()]).toMatchObject([{ result: 7 }, first])
  })

  it('stays equal when a deployment changes the codec, or the codec adds or strips a field', async () => {
    const stateMachine = scanMachine((total: number, { n }: { n: number }) => answer(total + n, total + n), 0)
    const { once, redeploy, call, run } = keyedCluster({ stateMachine, codec: json(z.object({ n: z.number(), to: z.string() })) })
    once(0, { n: 1, to: 'ann' }, 'a')
    expect(once(1, { n: 1, to: 'ann', attempt: 2 }, 'a')).toMatchObject({ result: 1 })
    redeploy({ stateMachine, codec: json(z.object({ at: z.number().default(Math.random), to: z.string(), n: z.number() })) })
    expect(once(1, { to: 'ann', n: 1 }, 'a')).toMatchObject({ result: 1 })
    const other = call(1, { n: 1, to: 'bob' }, 'a')
    run(100)
    expect(now(other)).toEqual({ _tag: 'DifferentCommand' })
    await expect(other.outcome()).rejects.toThrow(IdempotencyError)
    await expect(other.result()).rejects.toMatchObject({ mayBeApplied: false, message: expect.stringContaining('has run') })
  })

  it('at the head of a batch does not let the commands behind it be sent twice', () => {
    const { once, call, server, link, network, run, values } = keyedCluster()
    once(0, 1, 'a')
    link.route = (message) => (message._tag === 'ProposeReply' ? [] : [message])
    call(1, 1, 'a')
    server(1).propose(100)
    run(30)
    network.isolate('n1')
    link.route = (message) => [message]
    run(10_000)
    expect(values()).toEqual([101, 101, 101])
  })
})

describe('a call with a key', () => {
  const losingFirst = (tag: Message['_tag']) => {
    const losses = [tag]
    return (message: Message) => (message._tag === tag && losses.pop() !== undefined ? [] : [message])
  }

  it.each(['Propose', 'ProposeReply'] as const)('gets its outcome although the network has lost the %s', (tag) => {
    const { once, link, values } = keyedCluster()
    link.route = losingFirst(tag)
    expect([once(1, 1, 'a', 5_000), values()]).toMatchObject([{ _tag: 'Applied', result: 1 }, [1, 1, 1]])
  })

  it('ends in doubt if a lost attempt may still reach a leader whose codec fits', () => {
    const { once, link } = keyedCluster((i) => ({ stateMachine: sum, codec: i === 0 ? json(z.literal(2)) : json() }))
    link.route = losingFirst('Propose')
    expect([once(1, 1, 'a', 5_000)?._tag, once(1, 1, 'a')?._tag]).toEqual(['Indeterminate', 'Threw'])
  })

  it.each(['ProposeReply', 'AppendEntriesReply'] as const)('gets a reason that the table lacks although it has retried: %s', (tag) => {
    const { call, link, run, send, server } = keyedCluster({
      stateMachine: scanMachine((total: number, n: number) => (n === 1 ? decline(String(total).repeat(5_000)) : total + n), 0),
    })
    link.route = (message) => (message._tag === tag ? [] : [message])
    const events = seen(call(1, 1, 'a'))
    run(30)
    server(0).kill()
    link.route = (message) => [message]
    send(2, [10], 5_000)
    expect(events).toMatchObject([{ _tag: 'Declined', reason: '0'.repeat(5_000) }])
  })

  it('applies once, whenever the leader is cut off or hands over', () => {
    for (const at of [0, 1])
      for (const fault of ['cut', 'transfer'])
        for (let ms = 0; ms < 20; ms += 2) {
          const { call, run, network, server, values } = keyedCluster(undefined, { seed: ms + 1 })
          if (fault === 'transfer') server(0).transferLeadership('n3')
          if (fault === 'transfer') run(ms)
          const events = seen(call(at, 1, 'a'))
          run(ms)
          if (fault === 'cut') network.isolate('n1')
          run(3_000)
          network.heal()
          run(3_000)
          expect([events, values()]).toMatchObject([[{ _tag: 'Applied', result: 1 }], [1, 1, 1]])
        }
  })

  it('learns the outcome from the next leader if the first has crashed after the commit', () => {
    const { call, run, link, server } = keyedCluster()
    link.route = losingFirst('ProposeReply')
    const events = seen(call(1, 1, 'a'))
    run(30)
    server(0).kill()
    run(5_000)
    expect(events).toMatchObject([{ _tag: 'Applied', result: 1 }])
  })

  const harmful = (harm: (cluster: ReturnType<typeof keyedCluster>, i: number) => void) => {
    const runs: number[] = []
    const reducerOf = (i: number) => (count: number) => {
      runs.push(i)
      harm(cluster, i)
      return answer(count + 1, count + 1)
    }
    const cluster = keyedCluster((i) => ({ electionPriority: 100, stateMachine: scanMachine(reducerOf(i), 0) }))
    return { ...cluster, runs }
  }

  it('does not take a command that has crashed its leader to the next one', async () => {
    const { call, run, runs } = harmful(({ server }, i) => server(i).kill())
    const crashing = call(1, 1, 'a')
    run(40_000)
    expect([now(crashing), runs]).toEqual([indeterminate, [0]])
    await expect(crashing.result()).rejects.toThrow('Repeat the call with the same idempotency key.')
    await expect(crashing.outcome()).rejects.toMatchObject({ mayBeApplied: true, mayRepeat: true })
  })

  it.each([0, 1])('sends a command that has blocked its leader once more, with its key: server %d', (at) => {
    const { once, runs, values } = harmful(({ block }, i) => block(i, 1_000))
    expect([once(at, 1, 'a', 10_000), once(2, 1, 'a', 1_000)]).toMatchObject([{ result: 1 }, { result: 1 }])
    expect([runs.length, values()]).toEqual([2, [1, 1, 1]])
  })

  it('does not retry that command if the second leader refuses it', () => {
    const { once, runs, link } = harmful(({ block }, i) => block(i, 1_000))
    const refusal = { _tag: 'Transferring', to: 'n1' } as never
    const refused = new Set<number>()
    link.route = (message) => {
      if (message._tag === 'ProposeReply' && refused.has(message.re)) return [{ ...message, refusal }]
      if (message._tag !== 'Propose' || kindIn(message.commands[0]!) !== KeyedResent) return [message]
      refused.add(message.seq)
      return [{ ...message, commands: [] }]
    }
    expect([once(0, 1, 'a', 40_000), runs]).toEqual([indeterminate, [0]])
  })

  it('does not retry a command that has blocked a leader whose work began after the call', () => {
    const { call, run, runs, server } = harmful(({ block }, i) => block(i, 1_000))
    const events = seen(call(0, 1, 'a'))
    server(0).whileLeading(NEVER).subscribe()
    run(40_000)
    expect([events, runs]).toEqual([[indeterminate], [0]])
  })

  it('never reaches the successor of a leader that runs work', () => {
    const { call, run, network, server, values } = keyedCluster()
    server(0).whileLeading(NEVER).subscribe()
    network.isolate('n1')
    const events = seen(call(0, 1, 'a'))
    run(3_000)
    network.heal()
    run(5_000)
    expect([events, values()]).toMatchObject([[{ _tag: 'Indeterminate' }], [0, 0, 0]])
  })

  it('ends before a leader with work hands over, and a later one reaches the successor', () => {
    const { call, run, server, values } = keyedCluster()
    server(0).whileLeading(NEVER).subscribe()
    const roles = seen(call(0, 1, 'a'), ({ _tag }) => [_tag, now(server(0).role$)])
    let later: unknown
    server(0)
      .transferLeadership('n2')
      .subscribe(() => (later ??= seen(call(0, 10, 'b'))))
    run(3_000)
    expect([roles[0], later, values()]).toMatchObject([['Applied', 'Leader'], [{ _tag: 'Applied' }], [11, 11, 11]])
  })

  it('names the leader if it may not forward', () => {
    expect(keyedCluster({ stateMachine: sum, forwardProposals: false }).once(1, 1, 'a')).toEqual({ _tag: 'NotLeader', leader: 'n1' })
  })

  it('gives up after 30 seconds, at its signal, and beyond maxProposals', () => {
    const { call, server, network, run, values } = keyedCluster({ stateMachine: sum, maxProposals: 2 })
    network.isolate('n2')
    run(2_000)
    const [first, second, third] = ['a', 'b', 'c'].map((key) => seen(call(1, 1, key)))
    run(29_000)
    expect([first, third]).toEqual([[], [{ _tag: 'Overloaded', limit: 'maxProposals' }]])
    run(2_000)
    expect(second).toEqual([{ _tag: 'NotLeader', leader: null }])
    const waiting = new AbortController()
    const aborted = seen(server(1).propose(1, { idempotencyKey: 'd', signal: waiting.signal }))
    run(250)
    waiting.abort()
    network.heal()
    run(5_000)
    expect([aborted, values()]).toEqual([[indeterminate], [0, 0, 0]])
  })

  it('ends after 30 seconds at a server whose disk hangs', () => {
    const { call, run, restart } = keyedCluster({ stateMachine: sum, diskStallMs: 600_000 })
    let hangs = false
    restart(1, (open) => ({ ...open, write: (batch) => (hangs ? NEVER : open.write(batch)) }))
    run(1_000)
    hangs = true
    const events = seen(call(1, 1, 'a'))
    run(29_999)
    expect(events).toEqual([])
    run(1)
    expect(events).toEqual([indeterminate])
  })

  it('ends after 30 seconds as a refusal if it has waited for a leader, and then never applies', () => {
    const { call, run, network, values } = keyedCluster({ stateMachine: sum, leaderWaitMs: 60_000 })
    network.isolate('n2')
    run(2_000)
    const events = seen(call(1, 1, 'a'))
    run(30_000)
    expect(events).toEqual([{ _tag: 'NotLeader', leader: null }])
    network.heal()
    run(5_000)
    expect(values()).toEqual([0, 0, 0])
  })

  it('does not take the answer of an expired key from the replay of the log', () => {
    const { once, run, restart, values } = keyedCluster({ stateMachine: sum, idempotencyKeys: { keepMs: 1_000 } })
    once(1, 5, 'a', 2_000)
    for (const i of ids.keys()) restart(i)
    expect(once(1, 5, 'a', 5_000)).toMatchObject({ result: 10 })
    run(100)
    expect(values()).toEqual([10, 10, 10])
  })

  it('refuses a long command without hashing it', () => {
    const { call, server } = keyedCluster({ stateMachine: sum, maxCommandBytes: 100 })
    let reads = 0
    const command = { toJSON: () => (reads++, 'x'.repeat(200)) }
    server(0).propose(command)
    const withoutKey = reads
    expect([now(call(0, command, 'a')), reads]).toEqual([{ _tag: 'Overloaded', limit: 'maxCommandBytes' }, 2 * withoutKey])
  })

  it.each([0, 10_000, 40])('keeps its place among the calls of its server through refusals: leaderWaitMs %d', (leaderWaitMs) => {
    const stateMachine = scanMachine((list: number[], n: number) => answer(list.push(n)), [])
    for (let seed = 1; seed <= 12; seed++) {
      const { server, run, random, leader, values, network } = keyedCluster(
        { stateMachine, leaderWaitMs, maxEntriesPerMessage: 4 },
        { seed },
      )
      const at = seed % 3
      const isCutOff = seed % 2 === 0 && at > 0
      if (isCutOff) network.isolate(ids[at]!)
      run(1_000)
      const calls = Array.from({ length: 150 }, (_, n) => {
        if (n === 40) network.heal()
        if (n % 50 === 20) leader()?.transferLeadership()
        const call = server(at).propose(n, { idempotencyKey: n % 3 === 0 ? undefined : `key ${n}` })
        run(Math.floor(6 * random()))
        return call
      })
      run(5_000)
      const list = values()[0] as number[]
      expect(list).toEqual([...list].sort((a, b) => a - b))
      expect(calls.filter((call, n) => n % 3 !== 0 && now(call)?._tag !== 'Applied').length).toBe(0)
    }
  })

  it('does not call a refusal safe once an attempt may have applied', () => {
    const { call, server, network, run } = keyedCluster()
    network.isolate('n1')
    const events = seen(call(0, 1, 'a'))
    run(2_000)
    server(0).close()
    run(2_000)
    expect(events).toEqual([indeterminate])
  })

  it.each([null, '', 7, 'x'.repeat(256)])('throws for the key %p', (key) => {
    expect(() => keyedCluster().call(0, 1, key as string)).toThrow(/idempotencyKey.*length of 1 to 255/)
  })
})

describe('the table of keys', () => {
  const options = { stateMachine: sum, idempotencyKeys: { keepMs: 60_000, maxBytes: 2_000 }, snapshots: { everyEntries: 3 } }

  it('keeps a key for keepMs through changes of the leader', () => {
    const { once, run, server, leader } = keyedCluster(options)
    once(0, 1, 'a', 0)
    for (const to of ['n2', 'n3', 'n1']) {
      run(19_900)
      leader()!.transferLeadership(to)
    }
    run(150)
    expect([once(1, 1, 'a', 100), now(server(0).value$)]).toMatchObject([{ result: 1 }, 1])
  })

  it('forgets keys in an idle scan, also in its snapshots, and then appends nothing more', () => {
    const { once, run, metrics, server, send } = keyedCluster(options)
    once(0, 1, 'secret')
    run(59_000)
    expect(metrics(1).idempotencyKeys).toEqual({ count: 1, bytes: expect.any(Number), maxBytes: 2_000 })
    run(14_000)
    expect([0, 1, 2].map((i) => metrics(i).idempotencyKeys)).toEqual(Array(3).fill({ count: 0, bytes: 0, maxBytes: 2_000 }))
    const { lastIndex } = metrics(0)
    run(60_000)
    expect(metrics(0).lastIndex).toBe(lastIndex)
    send(0, [0, 0, 0])
    const stored = seen(
      server(0)
        .changes({ [isForBackup]: true } as object)
        .pipe(filter((change) => change._tag === 'State')),
      ({ data }) => decodeUtf8(annotationIn(data)),
    )
    run(10)
    expect(stored).toEqual([expect.not.stringContaining('secret')])
    expect(once(1, 1, 'secret')).toMatchObject({ result: 2 })
  })

  it('refuses new keys while it is full, and still answers repeats', () => {
    const { once, run, metrics, warnings } = keyedCluster(options)
    const endings = Array.from({ length: 60 }, (_, i) => once(1, 1, `key ${i}`, 50))
    expect([endings[0], endings.at(-1), once(2, 1, 'key 0')]).toMatchObject([{ result: 1 }, { _tag: 'TooManyKeys' }, { result: 1 }])
    expect(raftFamilies(metrics(2)).find(({ name }) => name === 'idempotency_keys_fill_ratio')?.samples[0]?.value).toBeCloseTo(1, 1)
    expect(warnings).toEqual([expect.stringContaining('Raise idempotencyKeys.maxBytes')])
    run(73_000)
    expect(once(1, 1, 'key 59')).toMatchObject({ _tag: 'Applied' })
  })

  it('refuses an attempt that the network has held for longer than its key was kept', () => {
    const { once, link, run, send, values } = keyedCluster(options)
    const held: Message[] = []
    link.route = (message) => (message._tag === 'Propose' && held.length === 0 && held.push(message) ? [] : [message])
    expect(once(1, 1, 'a', 5_000)).toMatchObject({ result: 1 })
    run(120_000)
    link.route = (message) => [
      message._tag === 'Propose' && held[0]!._tag === 'Propose' ? { ...message, commands: held[0]!.commands } : message,
    ]
    send(1, [0])
    expect(values()).toEqual([1, 1, 1])
  })

  it.each([
    [9, 2],
    [10, 1],
  ])('keeps a key for an hour only once no member may have 0.9.0, which drops none early: cluster version %d', (version, result) => {
    const { start, run } = scanCluster({ version: 9 })
    const slow = { stateMachine: sum, heartbeatMs: 5_000, electionTimeoutMs: { min: 20_000, max: 40_000 } }
    const announcing: Create = ({ network, ...rest }) =>
      thisRelease({ ...rest, network: (message$, user) => network(message$, { ...user!, run: () => ({ ...user!.run!(), version }) }) })
    const [server] = [0, 1, 2].map((i) => start(i, slow, i === 2 ? announcing : thisRelease) as ScanServer<number, unknown>)
    const calls = [0, 1].map(() => (run(3_600_000), seen(server!.propose(1, { idempotencyKey: 'a' }))))
    run(1_000)
    expect(calls).toMatchObject([[{ result: 1 }], [{ result }]])
  })

  it('is not read from the disk for a reader', () => {
    const stateMachine = scanMachine((count: number) => answer('x'.repeat(4_000), count + 1), 0)
    const { once, restart, run, server } = keyedCluster({ stateMachine, snapshots: { everyEntries: 50 } })
    let bytes = 0
    const count = tap(({ length }: Uint8Array) => (bytes += length))
    restart(1, ({ snapshots, ...open }) => ({
      ...open,
      snapshots: { ...snapshots, read: (...at) => from(snapshots.read(...at)).pipe(count) },
    }))
    for (let i = 0; i < 60; i++) once(0, 1, `key ${i}`, 30)
    const [outcomes, changes] = [seen(server(1).outcomes()), seen(server(1).changes())]
    run(100)
    expect([outcomes[0]?._tag, outcomes.at(-1)?.state, changes[0]?._tag]).toEqual(['State', 60, 'State'])
    expect(bytes).toBeLessThan(10_000)
  })

  it('reaches a follower in the snapshot of its leader', () => {
    const { once, send, network, run, server, leader } = keyedCluster(options)
    network.isolate('n3')
    once(0, 1, 'a')
    for (let i = 0; i < 5; i++) send(0, [1, 1, 1])
    network.heal()
    run(2_000)
    leader()!.transferLeadership('n3')
    run(500)
    expect([once(2, 1, 'a'), now(server(2).role$)]).toMatchObject([{ result: 1 }, 'Leader'])
  })

  it.each([{ keepMs: 999 }, { maxBytes: 0 }, { keepMS: 1_000 }, 5])('refuses the limits %j', (idempotencyKeys) => {
    expect(() => keyedCluster({ stateMachine: sum, idempotencyKeys })).toThrow(/idempotencyKeys/)
  })
})

describe('a key that cannot be honoured', () => {
  it('is honoured as soon as a cluster that was upgraded all at once has a leader', () => {
    for (let seed = 1; seed <= 5; seed++) {
      const { start, run, network } = scanCluster({ version: 7, seed, delayMs: { min: 20, max: 20 } })
      const [server] = ['n1', 'n2', 'n3'].map((id, i) => (network.isolate(id), start(i, { stateMachine: sum })))
      const events = seen((server as ScanServer<number, unknown>).propose(1, { idempotencyKey: 'a' }))
      run(2_000)
      network.heal()
      run(3_000)
      expect(events).toMatchObject([{ result: 1 }])
    }
  })

  it('waits for a leader with the scanMachine', () => {
    const { once, server } = keyedCluster((i) => (i === 0 ? { codec: json() } : { stateMachine: sum }))
    expect([once(1, 1, 'a'), once(2, 1, 'a'), now(server(1).value$)]).toMatchObject([{ result: 1 }, { result: 1 }, 1])
  })
})
