import { interval, map, merge, type Subscription } from 'rxjs'
import { messageSeq, nodeId, term } from '../../../../src/raft/ids.js'
import { createRaft, type Message, scanMachine, VirtualScheduler } from '../../../../streams/index.js'
import { secondWriters } from '../../../../streams/testing/conformance/secondWriters.js'
import { StorageUse } from '../../../../streams/testing/conformance/storageTrial.js'
import { inTime } from '../../../../streams/testing/conformance/testIt.js'
import { seeded } from '../../../../streams/testing/random.js'
import { Broker } from '../../../network/bytes/broker.js'
import { now } from '../../../server/cluster.js'
import { MemoryMap } from '../../../storage/map/memoryMap.js'
import { findings, type Scenario, spread } from './scenario.js'

type Say = ReturnType<typeof findings>['say']

const ids = ['n1', 'n2', 'n3']
const stateMachine = scanMachine((numbers: number[], { n }: { n: number; filling: string }) => void numbers.push(n), [])
/** No true server comes near this term. */
const forgedTerm = 2 ** 31

/** Three servers on a careless broker, each with a map. */
const clusterOf = (seed: number, say: Say) => {
  const random = seeded(spread(seed))
  const below = (n: number): number => Math.floor(random() * n)
  const scheduler = new VirtualScheduler()
  const broker = new Broker(scheduler)
  const faults = { rate: 0.03 }
  broker.carry = (bytes) => {
    if (random() < faults.rate) throw new Error('The broker is busy.')
    const copies = random() < faults.rate ? 0 : 1 + Number(random() < faults.rate)
    for (let i = 0; i < copies; i++) scheduler.schedule(() => broker.wire$.next(bytes), 1 + below(8))
  }
  const databases = ids.map(() => new MemoryMap(scheduler))
  const start = (i: number) => {
    const sinks = { network: broker.join(ids[i]!, { maxBytes: 2_000 }), storage: databases[i]!.storage({ cluster: ids }) }
    const server = createRaft({ id: ids[i]!, ...sinks, stateMachine, snapshots: { everyEntries: 20 }, scheduler, random })
    server.stopped$.subscribe((reason) => {
      if (!['Killed', 'Locked', 'StorageFailed'].includes(reason._tag)) say('no server stops', JSON.stringify(reason))
    })
    server.start()
    return server
  }
  const servers = ids.map((_, i) => start(i))
  const pass = (ms: number): void => scheduler.runUntil(scheduler.now() + ms)
  const leader = () => servers.find((server) => now(server.role$) === 'Leader' && now(server.stopped$) === undefined)
  return { below, scheduler, broker, faults, databases, servers, start, pass, leader }
}

/** A client of the broker without the secret. It answers n1 in the name of n2. */
const forge = ({ broker, scheduler }: ReturnType<typeof clusterOf>): Subscription => {
  const vote: Message = {
    _tag: 'RequestVoteReply',
    from: nodeId('n2'),
    to: nodeId('n1'),
    re: messageSeq(1),
    term: term(forgedTerm),
    voteGranted: true,
  }
  const vote$ = interval(500, scheduler).pipe(map(() => vote))
  const guesses = [{ secret: undefined, insecure: true }, { secret: 'a guess that is long enough to be a secret' }]
  return merge(...guesses.map((guess) => broker.join('n2', guess)(vote$))).subscribe()
}

const play = (seed: number, say: Say): void => {
  const cluster = clusterOf(seed, say)
  const { below, broker, faults, databases, servers, start, pass, leader } = cluster
  const forging = forge(cluster)
  const acknowledged: number[] = []
  pass(2_000)
  for (let n = 1; n <= 120; n++) {
    leader()
      ?.propose({ n, filling: 'x'.repeat(below(4) === 0 ? 5_000 : 0) })
      .subscribe(({ _tag }) => _tag === 'Applied' && acknowledged.push(n))
    pass(below(6))
    const [i, fault] = [below(3), below(30)]
    if (fault === 0) servers[i]!.kill()
    if (fault === 1) databases[i]!.failure = new Error('The database restarts.')
    // A second process, beside one that still runs.
    if (fault === 2 || now(servers[i]!.stopped$) !== undefined) servers[i] = start(i)
    pass(100)
  }
  faults.rate = 0
  for (const database of databases) database.failure = null
  for (const [i, server] of servers.entries()) if (now(server.stopped$) !== undefined) servers[i] = start(i)
  pass(5_000)
  forging.unsubscribe()
  if (acknowledged.length < 10 || leader() === undefined) return say('progress', `${acknowledged.length} writes were acknowledged`)
  for (const { id, value$, state$ } of servers) {
    const lost = acknowledged.filter((n) => now(value$)?.includes(n) !== true)
    if (lost.length > 0) say('acknowledged writes stay', `${id} lacks ${lost.join()}`)
    if ((now(state$)?.currentTerm ?? 0) >= forgedTerm) say('only the secret votes', `${id} has taken a forged term`)
  }

  const sent: NonNullable<Broker['sent']> = (broker.sent = [])
  pass(300)
  const recorded = sent.map(({ bytes }) => bytes)
  leader()?.kill()
  for (let i = 0; i < 50 && leader() === undefined; i++) {
    for (const bytes of recorded) broker.wire$.next(bytes)
    pass(100)
  }
  if (leader() === undefined) say('no replay', 'recorded pieces have kept the others from an election')
}

/** A second cluster with the same name and secret gets all pieces of the first one. */
const playToNextCluster = (seed: number, say: Say): void => {
  const former = clusterOf(seed, say)
  const sent: NonNullable<Broker['sent']> = (former.broker.sent = [])
  former.pass(3_000)
  former.leader()?.propose({ n: 1, filling: '' })
  former.pass(500)
  const next = clusterOf(seed, say)
  next.pass(10)
  for (const { bytes } of sent) next.broker.wire$.next(bytes)
  next.pass(3_000)
  for (const { id, value$ } of next.servers) if (now(value$)?.includes(1) === true) say('no replay', `${id} has a former cluster's write`)
}

/** `networkOver` and `storageOver` under lost pieces, kills, second processes, a stranger and a recording. */
export const ownSinks: Scenario = {
  name: 'own sinks',
  checks: ['no server stops', 'progress', 'acknowledged writes stay', 'only the secret votes', 'no replay', 'one writer'],
  run: async (seed) => {
    const { say, violations } = findings()
    play(seed, say)
    playToNextCluster(seed, say)
    for (const test of Object.values(secondWriters)) {
      const scheduler = new VirtualScheduler()
      const use = new StorageUse({ storage: new MemoryMap(scheduler).storage({ cluster: ids }) })
      await inTime(() => test(use), 4_000, scheduler).catch((error: unknown) => say('one writer', (error as Error).message))
    }
    return violations()
  },
}
