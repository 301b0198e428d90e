import { afterEach, beforeEach, describe, expect, it } from '@jest/globals'
import { existsSync, mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { filter, firstValueFrom, interval, lastValueFrom, NEVER } from 'rxjs'
import { certify, newAuthority } from '../../cli/certificates/certificate.js'
import { nodeId, votersOnly } from '../../streams/core.js'
import { utf8 } from '../../streams/index.js'
import { type ArchiveOptions, bootstrap, openRaft, openStore, type Replica, type ReplicaOptions } from '../../streams/node.js'
import { memorySink } from '../../streams/products/store/archive/memorySink.js'
import { freePorts } from '../e2e/processes.js'
import { counter } from '../products/store/cluster.js'
import { ignoreStalls } from '../stalls.js'
import { commandsOf } from '../given.js'

ignoreStalls()

const secret = 'ein Geheimnis, das lang genug ist: äöü'
const heal = { promoteAfterMs: 100, readmitAfterMs: 300 }
let root: string
let opened: { kill(): void }[]

beforeEach(() => {
  root = mkdtempSync(join(tmpdir(), 'rxraft-open-'))
  opened = []
})
afterEach(() => {
  for (const one of opened) one.kill()
  rmSync(root, { recursive: true, force: true, maxRetries: 10 })
})

const open = async (id: string, options: Partial<ReplicaOptions> & { archive?: ArchiveOptions }) => {
  const store = await openStore({ id, peers: 'local', data: join(root, id), log: null, ...options, slices: { counter } })
  opened.push(store)
  return store
}
const until = (isSo: () => boolean) => firstValueFrom(interval(20).pipe(filter(isSo)))
const eventOf = ({ event$ }: Replica, pattern: RegExp) => firstValueFrom(event$.pipe(filter(({ message }) => pattern.test(message))))
const peersAt = (ports: ReadonlyArray<number>) =>
  ports
    .slice(0, 3)
    .map((port, i) => `n${i + 1}=127.0.0.1:${port}`)
    .join()

describe('openStore over TCP and real disks', () => {
  it('founds a cluster, readmits a wiped replica, admits a further one, and returns at new addresses', async () => {
    const ports = await freePorts(8)
    const same = { peers: peersAt(ports), secret, heal }
    const first = await open('n1', same)
    expect(first.health()).toMatchObject({ isLive: true, isReady: false, reason: expect.stringContaining('has none of n2 and n3') })
    const [n2, n3] = [await open('n2', same), await open('n3', { ...same, secret: [secret, 'x'.repeat(32)] })]
    await first.dispatch(counter.added(1)).result()
    expect(await eventOf(n3, /^Founding/)).toMatchObject({ _tag: 'Founding', level: 'warn' })

    await lastValueFrom(n3.close())
    expect(n3.health()).toMatchObject({ isLive: false, isReady: false })
    rmSync(join(root, 'n3'), { recursive: true, maxRetries: 10 })
    const wiped = await open('n3', same)
    const n4 = await open('n4', { ...same, listen: `127.0.0.1:${ports[3]}` })
    const all = [first, n2, wiped, n4]
    await until(() =>
      all
        .map((one) => one.health())
        .every(({ isReady, voters, failureTolerance }) => isReady && voters.length === 3 && failureTolerance === 1),
    )
    expect(n4.health()).toMatchObject({ voters: ['n1', 'n2', 'n3'], learners: ['n4'] })
    await n4.dispatch(counter.added(2)).result()
    expect(await wiped.read()).toEqual({ counter: 3 })

    for (const one of all) await lastValueFrom(one.close())
    const moved = { ...same, peers: peersAt(ports.slice(4)), mayFound: false }
    const again = [await open('n3', moved), await open('n1', moved)]
    expect(await again[0]!.read()).toEqual({ counter: 3 })
  }, 90_000)

  it('lets replicas meet whose secret has two lines, is the bytes of these, or is one of them', async () => {
    const [peers, lines] = [peersAt(await freePorts(3)), `${secret}\n${'z'.repeat(32)}\n`]
    const all = [await open('n1', { peers, secret: lines }), await open('n2', { peers, secret: Buffer.from(lines) })]
    all.push(await open('n3', { peers, secret }))
    await Promise.all(all.map((one) => one.dispatch(counter.added(1)).result()))
    expect(await all[2]!.read()).toEqual({ counter: 3 })
  }, 30_000)

  it('lets no replica with another secret in, and says why', async () => {
    const peers = peersAt(await freePorts(3))
    const n1 = await open('n1', { peers, secret })
    const n2 = await open('n2', { peers, secret: 'y'.repeat(32) })
    await open('n3', { peers })
    await eventOf(n1, /n2 at 127.0.0.1:\d+: it has another secret.* n3 at 127.0.0.1:\d+: it has another secret/)
    const { _tag, message } = await eventOf(n2, /it has another secret, or none/)
    expect([_tag, message]).toEqual(['Rejected', expect.stringMatching(/^Refused 127\.0\.0\.1: it has .*$/)])
  }, 30_000)

  it('with certificates admits a replica that `peers` does not name', async () => {
    const valid = { from: new Date(0), until: new Date(Date.UTC(2100, 0)) }
    const authority = await newAuthority('test', valid)
    const tlsOf = async (name: string) => ({ ca: authority.cert, ...(await certify(authority, { name, proves: [name] }, valid)) })
    const [first, further] = (await freePorts(2)).map((port) => `127.0.0.1:${port}`)
    const n1 = await open('n1', { peers: `n1=${first!}`, tls: await tlsOf('n1') })
    await n1.dispatch(counter.added(1)).result()
    const n2 = await open('n2', { peers: `n1=${first!}`, address: further, tls: await tlsOf('n2') })
    await eventOf(n2, /joins|its answer is not understood/).then(({ _tag }) => expect(_tag).toBe('Joining'))
    expect(await n2.read()).toEqual({ counter: 1 })
  }, 30_000)

  it('says why the voters do not answer, when it has data and no leader', async () => {
    const peers = peersAt(await freePorts(3))
    const all = await Promise.all(['n1', 'n2', 'n3'].map((id) => open(id, { peers, secret })))
    await until(() => all.every((one) => one.health().isReady))
    await lastValueFrom(all[2]!.close())
    const n3 = await open('n3', { peers, secret: 'y'.repeat(32) })
    const { message } = await eventOf(n3, /^n3 hears no leader.* n1 at .*: it has/)
    expect(message).toMatch(/ n1 at 127.0.0.1:\d+: it has another secret/)
  }, 60_000)

  it('has changes that go on after a kept position at the next start', async () => {
    const first = await open('n1', {})
    await first.dispatch(counter.added(1)).result()
    const { position } = await firstValueFrom(first.changes().pipe(filter(({ _tag }) => _tag === 'Command')))
    await first.dispatch(counter.added(2)).result()
    await lastValueFrom(first.close())
    const second = await open('n1', {})
    expect(await firstValueFrom(second.changes({ after: position }))).toMatchObject({ command: { payload: 2 }, state: { counter: 3 } })

    const raft = await openRaft({ id: 'n1', peers: 'local', data: join(root, 'raft'), log: null, codec: utf8 })
    opened.push(raft)
    await firstValueFrom(raft.role$.pipe(filter((role) => role === 'Leader')))
    raft.propose('a')
    expect(await firstValueFrom(raft.changes())).toMatchObject({ _tag: 'Command', command: 'a' })
  })

  it("keeps the data of one replica in development, and of an operator's directory", async () => {
    await lastValueFrom(bootstrap(join(root, 'old'), { id: 'old', clusterId: 'shop', configuration: votersOnly([nodeId('old')]) }))
    for (const id of ['new', 'old'])
      for (const sum of [1, 2]) {
        await using store = await open(id, {})
        await store.dispatch(counter.added(1)).result()
        expect(store.getState()).toEqual({ counter: sum })
      }
    expect(['new', 'old'].map((id) => existsSync(join(root, id, 'cluster.json')))).toEqual([true, false])
  }, 30_000)

  it('opens a bare Raft server too', async () => {
    const server = await openRaft({ id: 'n1', peers: 'local', data: root, codec: utf8, log: null })
    opened.push(server)
    await until(() => server.health().isReady)
    await server.propose('hello').result()
    expect((await firstValueFrom(commandsOf(server))).command).toBe('hello')
  }, 30_000)

  it('finishes a directory that a crash left half made, and removes nothing else', async () => {
    const fill = (id: string, record: object | null): void => {
      mkdirSync(join(root, id, 'lost+found'), { recursive: true })
      writeFileSync(join(root, id, 'vote'), 'half')
      if (record !== null) writeFileSync(join(root, id, 'cluster.json'), JSON.stringify({ ...record, expelled: [] }))
    }
    fill('half', { founding: null })
    expect((await open('half', {})).health().isLive).toBe(true)
    fill('used', { founding: { clusterId: 'a', founders: [] } })
    fill('foreign', null)
    for (const id of ['used', 'foreign']) {
      await expect(open(id, {})).rejects.toMatchObject({ name: 'OpenError', message: expect.stringContaining('is not empty (vote)') })
      expect(readdirSync(join(root, id))).toContain('vote')
    }
  }, 30_000)

  it('rejects if its directory or its port is in use, or its signal is aborted', async () => {
    await open('n1', {})
    await expect(open('n1', {})).rejects.toMatchObject({ reason: { _tag: 'Locked' } })
    await expect(open('n2', { signal: AbortSignal.abort('enough') })).rejects.toMatchObject({ name: 'OpenError', cause: 'enough' })
    const ports = await freePorts(3)
    const other = createServer()
    await new Promise<void>((done) => other.listen(ports[2], '127.0.0.1', done))
    await expect(open('n3', { peers: peersAt(ports) })).rejects.toMatchObject({ reason: { _tag: 'AddressInUse' } })
    other.close()
  }, 30_000)
})

describe('openStore refuses, and makes no directory', () => {
  const three = 'n1=127.0.0.1:1,n2=127.0.0.1:2,n3=127.0.0.1:3'
  it.each([
    [{ peers: undefined }, 'peers: is not set'],
    [{ peers: ' , ' }, 'peers: is not set'],
    [{ id: undefined }, 'id: is not set'],
    [{ peers: three, mayVote: false }, 'mayVote: must not be false for n1, because founders vote'],
    [{ mayVote: 'false' }, 'mayVote: must be'],
    [{ id: 'N1' }, 'id: must match'],
    [{ data: undefined }, 'data: is not set'],
    [{ peers: 'n1=127.0.0.1:1,n2=127.0.0.1:2' }, 'has two names'],
    [{ peers: 'n1=127.0.0.1:1,n1=127.0.0.1:2,n3=127.0.0.1:3' }, 'names n1 twice'],
    [{ peers: 'n1=127.0.0.1,n2=127.0.0.1,n3=127.0.0.1' }, 'the same address'],
    [{ peers: '10.0.0.1,10.0.0.2,10.0.0.3' }, '10.0.0.1 needs a name'],
    [{ peers: 'n1=http://a:1,n2=b,n3=c' }, 'is not an address'],
    [{ peers: 'n1.shop n2.shop n3.shop' }, 'secret: is not set'],
    [{ peers: three, listen: '0.0.0.0' }, 'secret: is not set, and 0.0.0.0 is not a loopback address'],
    [{ peers: three, listen: '0.0.0.0', secret: null }, 'secret: is not set, and 0.0.0.0 is not a loopback address'],
    [{ peers: three, listen: '0.0.0.0', tls: null }, 'secret: is not set, and 0.0.0.0 is not a loopback address'],
    [{ peers: 'locl' }, 'secret: is not set, and locl is not a loopback address'],
    [{ peers: three, tls: { ca: Buffer.from('bytes') } }, "read its file with 'utf8'"],
    [{ peers: three, secret: 'short' }, 'at least 32 characters'],
    [{ peers: three, secret, tls: NEVER }, 'give one of the two'],
    [{ peers: three, secret: '' }, 'at least 32 characters'],
    [{ peers: three, id: 'n4' }, 'n4 is not in `peers`'],
    [{ heal: { maxVoters: 4 } }, 'must be odd'],
    [{ heal: { demoteMs: 4 } }, 'heal.demoteMs: is not an option'],
    [{ secrets: secret }, 'did you mean secret?'],
    [{ lingerMS: 0 }, 'did you mean lingerMs?'],
    [{ onTruble: () => undefined }, 'did you mean onTrouble?'],
    [{ maxPending: 0 }, 'maxPending'],
  ])('%#', async (options, sentence) => {
    await expect(open('n1', options as Partial<ReplicaOptions>)).rejects.toThrow(sentence)
    expect(readdirSync(root)).toEqual([])
  })

  it('a misspelt option whose default openRaft sets', async () => {
    const options = { id: 'n1', peers: 'local', data: root, forwardProposal: false }
    await expect(openRaft(options)).rejects.toThrow('did you mean forwardProposals?')
  })
})

describe('openStore with an archive', () => {
  const sink = memorySink()

  it('uploads the last changes when it closes', async () => {
    const store = await open('n1', { archive: { sink, everyMs: 3_600_000 } })
    let position = ''
    store.patches$.subscribe((change) => (position = change.position))
    await store.dispatch(counter.added(1)).result()
    await lastValueFrom(store.close())
    expect(store.health().archive).toEqual({ history: expect.stringMatching(/-[\da-f]+$/), position, lagMs: 0, problem: null })
  })

  it('stays ready while the sink fails, and shows that in its log, its health and its metrics', async () => {
    const store = await open('n1', { archive: { sink: { ...sink, put: () => Promise.reject(new Error('denied')) } } })
    await eventOf(store, /archive cannot be written: denied/)
    await store.dispatch(counter.added(1)).result()
    await until(() => store.health().isReady)
    expect(store.health().archive).toMatchObject({ position: null, problem: expect.stringContaining('denied') })
    expect(await store.metrics()).toMatch(/^rxraft_archive_failing 1$/m)
  })

  it.each([
    [{ archive: sink }, 'write { sink }'],
    [{ archive: './archive' }, 'must be an object'],
    [{ archive: {} }, 'archive.sink'],
    [{ archive: { sink, keepDays: 30 } }, 'archive.keepDays'],
    [{ archive: { sink, keepMs: 7 } }, 'archive.keepMs'],
  ])('refuses %j', async (options, message) => {
    await expect(open('n1', options as never)).rejects.toThrow(message)
  })
})
