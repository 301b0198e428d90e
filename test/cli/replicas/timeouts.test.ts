import { afterAll, describe, expect, it, jest } from '@jest/globals'
import { once } from 'node:events'
import { type AddressInfo, createServer, type Server, type Socket } from 'node:net'
import { setTimeout as pause } from 'node:timers/promises'
import { asyncScheduler, map, of, timer, VirtualTimeScheduler } from 'rxjs'
import { Timeouts } from '../../../cli/replicas/timeouts.js'
import { nodeId } from '../../../src/raft/ids.js'
import { accessOf } from '../../../streams/replica/admin/access.js'
import type { Answers } from '../../../streams/replica/admin/answers.js'
import { done, elsewhere } from '../../../streams/replica/admin/protocol.js'
import { type Administered, behind } from '../../../streams/replica/admin/raftAnswers.js'
import { serveAdmin } from '../../../streams/replica/admin/serve.js'
import { start } from './site.js'

jest.setTimeout(30_000)
const [servers, sockets]: [Server[], Socket[]] = [[], []]
afterAll(() => {
  for (const server of servers) server.close()
  for (const socket of sockets) socket.destroy()
})

const saying = (text: string) => expect.stringContaining(text)

interface Pace {
  /** Null: it never greets. */
  readonly greetsAfterMs?: number | null
  readonly slackMs?: number
}

/** The address of a port that answers the command line as a replica does. */
const replica = async (id: string, answers: Answers, { greetsAfterMs = 0, slackMs = 0 }: Pace = {}): Promise<string> => {
  const welcome = { id: nodeId(id), cluster: 'shop' }
  const access = () => accessOf(welcome, { voters: [welcome.id], learners: [] })
  const admit = serveAdmin({
    welcome,
    slackMs: () => slackMs,
    access,
    answers,
    events: { holds: () => undefined },
    scheduler: asyncScheduler,
  })
  const server = createServer((socket) => {
    sockets.push(socket.on('error', () => undefined))
    if (greetsAfterMs === null) return
    socket.once('data', () => setTimeout(() => admit(socket.pause(), () => true), greetsAfterMs))
  })
  servers.push(server)
  await once(server.listen(0, '127.0.0.1'), 'listening')
  return `127.0.0.1:${(server.address() as AddressInfo).port}`
}

const statusOf = (id: string, leader: () => string | null = () => 'n1'): Answers => ({
  Status: () => {
    const progress = { term: 1, commitIndex: 1, lastApplied: 1, version: null, activation: null, store: null }
    const members = { voters: [], learners: [], failureTolerance: 0 }
    const rest = { conditions: [], copies: [], formerCode: null, isScan: false, options: null }
    return done({ id, role: 'Follower', leader: leader(), reason: null, addresses: [], ...progress, ...members, ...rest })
  },
})

const rxraft = async (line: string, ...replicas: ReadonlyArray<Promise<string>>) =>
  start({}, `${line} --replicas ${(await Promise.all(replicas)).join()}`).ended

const [busy, stopped] = [{ slackMs: 8_000 }, { greetsAfterMs: null }]
const slow = { ...busy, greetsAfterMs: 3_500 }

describe('in a busy cluster, the command line', () => {
  it.concurrent('waits for a late greeting and a late answer, since another replica has named the lag', async () => {
    const Status: Answers['Status'] = (request, caller) => pause(2_300).then(() => statusOf('n1').Status!(request, caller))
    const outcome = await rxraft('status', replica('n1', { Status }, slow), replica('n2', statusOf('n2'), busy))
    expect(outcome).toMatchObject({ code: 0, servers: [{ id: 'n1' }, { id: 'n2' }] })
  })

  it.concurrent.each(['status', 'dispatch a/b'])('tries %s again if all greetings are late', async (line) => {
    const replicas = ['n1', 'n2'].map((id) => replica(id, { ...statusOf(id), Dispatch: () => done({ index: 1 }) }, slow))
    expect(await rxraft(line, ...replicas)).toMatchObject({ code: 0 })
  })

  it.concurrent('advises a longer limit for the only replica, and honours it', async () => {
    const only = replica('n1', statusOf('n1'), slow)
    const [hasty, patient] = await Promise.all([rxraft('status', only), rxraft('status --timeout-ms 9000', only)])
    expect([hasty, patient]).toMatchObject([{ code: 5, message: expect.not.stringContaining('restart') }, { code: 0 }])
    expect(hasty).toMatchObject({ message: saying('--timeout-ms') })
  })

  it.concurrent("keeps the user's limit, and names the busy event loops", async () => {
    const outcome = await rxraft('dispatch a/b --timeout-ms 1000', replica('n1', { Dispatch: () => pause(2_000).then(() => done()) }, busy))
    expect(outcome).toMatchObject({ code: 3, message: expect.stringMatching(/over 1000 ms.*BusyEventLoop.*--timeout-ms/) })
  })

  it('tries again although the replicas were calm before, as a dashboard must', () => {
    const timeouts = new Timeouts(undefined, 3)
    timeouts.hear(0)
    for (let i = 0; i < 3; i++) timeouts.noteSilence(3_000)
    expect([timeouts.assumeBusy(3_000, 1), timeouts.welcomeMs(), timeouts.assumeBusy(14_000, 1)]).toEqual([true, 11_000, false])
    expect(timeouts.noteSilence(11_000)).not.toContain('restart')
  })

  it.each([
    [10_000, false, 3_000],
    [30_000, true, 7_000],
  ])("fits a second try into the user's limit of %d ms", (givenMs, triesAgain, welcomeMs) => {
    const timeouts = new Timeouts(givenMs, 3)
    for (let i = 0; i < 3; i++) timeouts.noteSilence(3_000)
    expect([timeouts.assumeBusy(9_000, 3), timeouts.welcomeMs()]).toEqual([triesAgain, welcomeMs])
  })

  it.concurrent('searches for a leader for longer than in a calm cluster', async () => {
    let asked = 0
    const Dispatch = () => (asked++ === 0 ? pause(10_100).then(() => elsewhere('NoLeader', 'n1 knows no leader.')) : done({ index: 1 }))
    expect(await rxraft('dispatch a/b', replica('n1', { Dispatch }, busy))).toMatchObject({ code: 0 })
  })

  it('has a bound, whatever a replica says', () => {
    const timeouts = new Timeouts(undefined, 3)
    timeouts.hear(Infinity)
    expect([timeouts.welcomeMs(), timeouts.limitMs(10_000)]).toEqual([43_000, 130_000])
  })

  it.each([
    [1_000, 8_000, null],
    [0, 8_000, 'NoLeader'],
    [1_000, 15_000, 'NoLeader'],
  ])('with a lag of %d ms, ends a read of %d ms with the failure %s', async (lagMs, readMs, reason) => {
    const scheduler = new VirtualTimeScheduler()
    const readIndex = () => timer(readMs, scheduler).pipe(map(() => ({ _tag: 'Read' })))
    const ending = behind({ raft: { state$: of({ lagMs }) }, readIndex, health: () => ({}), scheduler } as unknown as Administered)
    scheduler.flush()
    expect({ reason: null, ...(await ending) }).toMatchObject({ reason })
  })
})

describe('in a calm cluster', () => {
  it.concurrent('rxraft status calls a stopped leader hung after 3 s, and shows its successor', async () => {
    let asked = 0
    const outcome = await rxraft(
      'status',
      replica('n1', {}, stopped),
      replica(
        'n2',
        statusOf('n2', () => (asked++ === 0 ? null : 'n2')),
      ),
    )
    expect(outcome).toMatchObject({ code: 0, leader: 'n2', out: expect.stringMatching(/seems hung.*within 3000 ms.*restart it/) })
  })

  it('rxraft status names a job that hangs', async () => {
    const Metrics: Answers['Metrics'] = (_, { write }) => write('rxraft_schedule_hung_seconds{name="sync"} 7200\n').then(() => done())
    const sentence = saying('The job sync hangs: its run has lasted 2 h')
    expect(await rxraft('status', replica('n1', { ...statusOf('n1'), Metrics }))).toMatchObject({
      code: 0,
      hanging: [sentence],
      out: sentence,
    })
  })

  it.each(['follow', 'state'])('rxraft %s passes over a replica without that answer, and names it if no other helps', async (line) => {
    const State: Answers['State'] = (_, { write }) => write('7').then(() => done({ index: 1, version: 0, page: null }))
    const [former, current] = [replica('n1', {}), replica('n2', { State, Follow: () => done() })]
    expect(await rxraft(line, former, current)).toMatchObject({ code: 0 })
    expect(await rxraft(line, former)).toMatchObject({ code: 1, reason: 'NoStore', message: saying(await former) })
  })
})
