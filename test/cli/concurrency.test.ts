import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it } from '@jest/globals'
import { once } from 'node:events'
import { existsSync, watch } from 'node:fs'
import { mkdtemp, readFile, rm } from 'node:fs/promises'
import { constants, tmpdir } from 'node:os'
import { join } from 'node:path'
import { PassThrough } from 'node:stream'
import { text } from 'node:stream/consumers'
import { firstValueFrom, mergeMap, Subject, take, toArray } from 'rxjs'
import type { Command, CommandCall } from '../../cli/command.js'
import { elect } from '../../cli/commands/elect.js'
import { lock } from '../../cli/commands/lock.js'
import { type Io, processIo } from '../../cli/io.js'
import { exitCodeOf, type CliOutcome } from '../../cli/outcome.js'
import { run } from '../../cli/program.js'
import { type Client, createClient } from '../../streams/kv.js'
import { httpTransport } from '../../streams/node.js'
import { type HttpCluster, httpCluster } from '../products/kv/rest/httpCluster.js'

let cluster: HttpCluster
let endpoints: ReadonlyArray<string>
let client: Client
let folder: string
beforeAll(async () => {
  cluster = await httpCluster()
  await cluster.leader()
  endpoints = Object.values(cluster.peers)
  client = createClient({ transport: httpTransport(), endpoints })
})
afterAll(() => {
  client.close()
  cluster.close()
})
beforeEach(async () => (folder = await mkdtemp(join(tmpdir(), 'rxraft-turns-'))))
const interrupts: (() => void)[] = []
afterEach(async () => {
  interrupts.splice(0).forEach((interrupt) => interrupt())
  await rm(folder, { recursive: true })
})

/** A command that was started, with its own signals and its own stdout. */
const started = (command: Command, args: ReadonlyArray<string>, options: CommandCall['options'] = {}, isTTY = false) => {
  const interrupt$ = new Subject<NodeJS.Signals>()
  const stdout = new PassThrough()
  const io = { env: process.env, stdin: Object.assign(new PassThrough(), { isTTY }), stdout, stderr: stdout, interrupt$ } as unknown as Io
  const outcome = command({ args, options, settings: { endpoints }, json: false, io }).finally(() => stdout.end())
  const interrupt = (signal: NodeJS.Signals = 'SIGINT'): void => interrupt$.next(signal)
  interrupts.push(interrupt)
  return { outcome, speaks: once(stdout, 'readable'), printed: text(stdout), interrupt }
}

/** Runs a command line to its end. */
const rxraft = ([command = '', ...args]: ReadonlyArray<string>): Promise<CliOutcome | null> =>
  run([command, '--endpoints', endpoints.join(','), ...args], '', () => undefined)

/** The keys of the first `count` that enter a line. */
const entered = (name: string, count: number): Promise<ReadonlyArray<string>> =>
  firstValueFrom(
    client.watch(`${name}/`, { fromRevision: 1 }).pipe(
      mergeMap(({ events }) => events.flatMap((event) => (event._tag === 'Put' ? [event.item.key] : []))),
      take(count),
      toArray(),
    ),
  )

const line = async (name: string): Promise<number> => (await client.range(`${name}/`)).items.length

describe('rxraft lock', () => {
  it('runs one command at a time, each with a higher token', async () => {
    const log = join(folder, 'log')
    const script = 'echo "in $RXRAFT_LOCK_TOKEN" >> "$0"; echo "out $RXRAFT_LOCK_TOKEN" >> "$0"'
    const outcomes = await Promise.all([1, 2, 3, 4].map(() => started(lock, ['turns', 'sh', '-c', script, log]).outcome))
    const tokens = outcomes.map((outcome) => Number(outcome.details['token'])).sort((a, b) => a - b)
    expect(new Set(tokens).size).toBe(4)
    expect(await readFile(log, 'utf8')).toBe(tokens.map((token) => `in ${token}\nout ${token}\n`).join(''))
  })

  it.each([
    ['exit 0', 0],
    ['exit 7', 7],
    ['kill -KILL $$', 137],
  ])('exits as its command does: %s', async (script, code) => {
    const outcome = await rxraft(['lock', 'codes', '--', 'sh', '-c', script])
    expect([outcome?._tag, exitCodeOf(outcome!), await line('codes')]).toEqual(['Done', code, 0])
  })

  /** A shell whose child has written its process id and goes on for long. The id of that child. */
  const withChild = async (name: string, isTTY: boolean) => {
    const file = join(folder, 'child')
    const script = `sh -c 'echo $$ > "$0.part"; mv "$0.part" "$0"; exec sleep 1000' "$0"; echo`
    const command = started(lock, [name, 'sh', '-c', script, file], {}, isTTY)
    const watcher = watch(folder)
    while (!existsSync(file)) await once(watcher, 'change')
    watcher.close()
    return { ...command, child: Number(await readFile(file, 'utf8')) }
  }
  const runs = (pid: number): boolean => {
    try {
      return process.kill(pid, 0)
    } catch {
      return false
    }
  }

  it.each([
    ['in a script', false],
    ['in a terminal', true],
  ])('ends its command, and what that has started, when the lock is lost: %s', async (_, isTTY) => {
    const { outcome, child } = await withChild('fragile', isTTY)
    const { items } = await client.range('fragile/')
    await rxraft(['lease', 'revoke', items[0]!.lease!])
    expect(await outcome).toMatchObject({ _tag: 'Refused', reason: 'Lost' })
    expect(runs(child)).toBe(false)
  })

  it.each([
    ['SIGTERM', false],
    ['SIGTERM', true],
    ['SIGHUP', false],
  ] as const)('passes %s on to its command, and to what that has started (in a terminal: %s)', async (signal, isTTY) => {
    const { outcome, child, interrupt } = await withChild('passed', isTTY)
    interrupt(signal)
    expect(exitCodeOf(await outcome)).toBe(128 + constants.signals[signal])
    expect(runs(child)).toBe(false)
  })

  it('without a command, holds the lock until a signal, and is out of the line when it ends', async () => {
    const first = started(lock, ['held'])
    await first.speaks
    const second = started(lock, ['held'])
    await entered('held', 2)
    second.interrupt()
    expect(await second.outcome).toMatchObject({ _tag: 'Refused', reason: 'Interrupted' })
    expect([await second.printed, await line('held')]).toEqual(['', 1])
    first.interrupt()
    expect(await first.outcome).toMatchObject({ _tag: 'Done' })
    expect([await first.printed, await line('held')]).toEqual([expect.stringMatching(/^held\/[0-9a-f]+\ttoken \d+\n$/), 0])
  })

  it('says so if its command cannot be started, and gives the lock up', async () => {
    expect(await rxraft(['lock', 'missing', join(folder, 'nothing')])).toMatchObject({ _tag: 'Refused', reason: 'NotStarted' })
    expect(await line('missing')).toBe(0)
  })
})

it('a command hears every signal that asks it to end', () => {
  const heard: string[] = []
  const listening = processIo().interrupt$.subscribe((signal) => heard.push(signal))
  const signals = ['SIGINT', 'SIGTERM', 'SIGHUP', 'SIGQUIT'] as const
  for (const signal of signals) process.emit(signal)
  listening.unsubscribe()
  expect(heard).toEqual(signals)
})

describe('rxraft elect', () => {
  it('leads until a signal, and others see who leads', async () => {
    const listening = started(elect, ['shard'], { listen: true, limit: '4' })
    await listening.speaks
    const ada = started(elect, ['shard', 'ada'])
    await entered('shard', 1)
    const bob = started(elect, ['shard', 'bob'])
    await entered('shard', 2)
    await ada.speaks
    ada.interrupt()
    await bob.speaks
    bob.interrupt('SIGTERM')
    expect((await Promise.all([ada, bob].map(({ outcome }) => outcome))).map(exitCodeOf)).toEqual([0, 0])
    expect(await listening.outcome).toMatchObject({ _tag: 'Done', details: { changes: 4 } })
    expect((await listening.printed).replace(/^shard\/[0-9a-f]+\t/gm, '')).toBe('none\nada\nbob\nnone\n')
  })
})

describe('rxraft lease', () => {
  it('grants a lease, which takes its keys with it', async () => {
    const granted = await rxraft(['lease', 'grant', '60000'])
    const id = granted?.details['lease'] as string
    expect(granted).toMatchObject({ _tag: 'Done', text: `${id}\n` })
    await rxraft(['put', 'servers/a', '10.0.0.7', '--lease', id])
    expect(await rxraft(['lease', 'renew', id])).toMatchObject({ _tag: 'Done', details: { ttlMs: 60_000 } })
    expect(await rxraft(['lease', 'show', id])).toMatchObject({ _tag: 'Done', details: { keys: ['servers/a'] } })
    expect(await rxraft(['lease', 'revoke', id])).toMatchObject({ _tag: 'Done', details: { deleted: 1 } })
    expect(await client.get('servers/a')).toBeNull()
    expect(await rxraft(['lease', 'renew', id, '--keep'])).toMatchObject({ _tag: 'Refused', reason: 'LeaseNotFound' })
  })
})

describe('rxraft txn', () => {
  it('does one thing or the other, and prints what the commands of its operations print', async () => {
    const get = { type: 'get', key: 'door' }
    const steps = [{ type: 'put', key: 'door', text: 'open' }, get, { type: 'range', prefix: 'do' }, { type: 'delete', key: 'door' }, get]
    const enter = JSON.stringify({ if: [{ key: 'door', exists: false }], then: steps, else: [get] })
    const first = await rxraft(['txn', enter])
    const revision = Number(first?.details['revision'])
    const lines = ['then: all conditions hold', `revision ${revision}`, 'door\topen', 'door\topen', `1 key deleted, revision ${revision}`]
    expect(first).toMatchObject({ _tag: 'Done', text: `${lines.join('\n')}\nthere is no such key\n` })
    expect(first?.details).toMatchObject({
      succeeded: true,
      answers: [{ revision }, { kv: { key: 'door', value: 'b3Blbg==' } }, {}, {}, { kv: null }],
    })
    await client.put('door', 'shut')
    expect(await rxraft(['txn', enter])).toMatchObject({
      text: 'else: not all conditions hold\ndoor\tshut\n',
      details: { succeeded: false },
    })
  })
})

it('rxraft watch --limit prints whole revisions, so that its last one is where to go on', async () => {
  const then = ['1', '2', '3'].map((key) => ({ type: 'put', key: `steps/${key}`, text: '' }))
  const revision = Number((await rxraft(['txn', JSON.stringify({ then })]))?.details['revision'])
  expect(await rxraft(['watch', 'steps/', '--from', `${revision}`, '--limit', '1'])).toMatchObject({ details: { changes: 3, revision } })
})

describe('rxraft del and compact', () => {
  it('delete a prefix in one revision, and forget what was before', async () => {
    for (const key of ['many/a', 'many/b', 'many']) await client.put(key, '')
    const deleted = await rxraft(['del', '--prefix', 'many/'])
    const revision = Number(deleted?.details['revision'])
    expect(deleted).toMatchObject({ _tag: 'Done', text: `2 keys deleted, revision ${revision}\n` })
    expect((await client.range('many')).items).toHaveLength(1)
    expect(await rxraft(['compact', String(revision)])).toMatchObject({ _tag: 'Done', details: { compactRevision: revision } })
    await expect(client.get('many', { revision: revision - 1 })).rejects.toThrow('compacted')
    expect(await rxraft(['compact', String(revision + 99)])).toMatchObject({ _tag: 'Refused', reason: 'FutureRevision' })
  })
})

it.each([
  [['lock'], "missing required argument 'name'; see `rxraft lock --help`"],
  [['lock', 'a', '--ttl-ms', 'long'], '--ttl-ms is "long", not a whole number from 1 on'],
  [['elect', 'a'], 'say a value that tells who stands for election, or --listen to see who is elected'],
  [['elect', 'a', 'me', '--listen'], '--listen only looks on: leave out the value and --ttl-ms'],
  [['elect', 'a', 'me', '--limit', '1'], '--limit goes with --listen'],
  [['txn', 'a = 1'], expect.stringMatching(/^The transaction is not JSON \(line 1: invalid symbol\)\. Send \{/)],
  [
    ['txn', '{ "then": [{ "type": "put", "key": "a" }] }'],
    expect.stringMatching(/^then\[0\] is not a valid put: besides type, its fields are key, /),
  ],
  [['lease', 'begin', '1'], '`rxraft lease` has no action "begin": say one of grant, revoke, renew, show'],
  [['lease', 'grant', '0'], 'The time to live in milliseconds is "0", not a whole number from 1 on'],
  [['lease', 'show'], 'lease show takes the id of a lease, as `rxraft lease grant` prints it'],
  [['member', 'lsit'], '`rxraft member` has no action "lsit": did you mean list?'],
  [['lease', 'show', 'mine'], 'The lease is "mine", not 16 hexadecimal digits, as `rxraft lease grant` prints them'],
  [['lease', 'grant', '1000', '--keep'], '--keep goes with renew'],
  [['put', 'a', 'b', '--lease', 'mine'], '--lease is "mine", not 16 hexadecimal digits, as `rxraft lease grant` prints them'],
  [['compact', 'all'], 'The revision is "all", not a whole number from 1 on'],
])('%j is refused with a sentence, and nothing is sent', async (args, message) => {
  expect(await rxraft(args)).toMatchObject({ _tag: 'Usage', message })
})

it('transfer refuses an invalid name with the outcome that a server would give', async () => {
  const message = '--to takes the name of a voter, such as n2, and not "N 2". `rxraft status` lists the names.'
  expect(await rxraft(['transfer', '--to', 'N 2'])).toMatchObject({ _tag: 'Refused', reason: 'BadRequest', message })
})
