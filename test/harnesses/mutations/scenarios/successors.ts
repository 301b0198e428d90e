import { concatMap, interval, map, timer } from 'rxjs'
import { memoryNetwork } from '../../../../streams/network/memory/memoryNetwork.js'
import { createRaft } from '../../../../streams/server/createRaft.js'
import { defaultTuning } from '../../../../streams/server/options/options.js'
import type { StateMachine } from '../../../../streams/stateMachine/stateMachine.js'
import { memoryStorage } from '../../../../streams/storage/memory/memoryStorage.js'
import { checking } from '../../../../streams/testing.js'
import { electionTimeouts } from '../../../../streams/testing/checkers/electionTimeouts.js'
import { seeded } from '../../../../streams/testing/random.js'
import { traceChecker } from '../../../../streams/testing/trace/figure2/accepts.js'
import { lineOf } from '../../../../streams/testing/trace/lineOf.js'
import { VirtualScheduler } from '../../../../streams/base/time/heapScheduler.js'
import { utf8 } from '../../../../streams/wire/codec.js'
import { findings, type Scenario, spread } from './scenario.js'

const ids = ['n1', 'n2', 'n3']
/** No election timeout has passed by then. A server that follows has heard its leader within the last heartbeat. */
const soonMs = defaultTuning.electionTimeoutMs.min - defaultTuning.heartbeatMs

/** Three servers with a leader. Messages and writes take about as long as the pause between two attempts. */
const begun = (seed: number) => {
  const random = seeded(spread(seed))
  const scheduler = new VirtualScheduler()
  const upTo = (most: number): number => 1 + Math.floor(random() * most)
  const [messageMs, writeMs] = [upTo(12), upTo(20)]
  const network = memoryNetwork({ scheduler, random, delayMs: { min: messageMs, max: messageMs }, tellsEnds: true })
  const found = findings()
  const next = traceChecker()
  const hanging = new Set<string>()
  const candidates: string[] = []
  let why: string | null = null
  let leader: string | undefined
  const servers = new Map(
    ids.map((id) => {
      const stateMachine: StateMachine<string, undefined> = (apply$) =>
        apply$.pipe(
          concatMap(({ index }) => timer(hanging.has(id) ? 60_000 : 0, scheduler).pipe(map(() => ({ index, result: undefined })))),
        )
      const storage = memoryStorage(ids, { scheduler, writeMs })
      const server = createRaft<string>({ id, network: network.join(id), storage, codec: utf8, stateMachine, scheduler, random })
      server.inspect$.subscribe((step) => {
        const { before, after } = step
        if (after.role._tag === 'Leader') leader = id
        else if (leader === id) leader = undefined
        if (after.role._tag === 'Candidate' && before.currentTerm < after.currentTerm) candidates.push(id)
        why ??= next(lineOf(step))
        if (why !== null) found.say('trace of successors', why)
      })
      server.inspect$.pipe(checking(electionTimeouts)).subscribe(({ message }) => found.say('stood early', message))
      server.start()
      return [id, server]
    }),
  )
  const run = (ms: number): void => scheduler.runUntil(scheduler.now() + ms)
  run(3_000)
  candidates.length = 0
  const kill = (id: string): void => {
    servers.get(id)!.kill()
    servers.delete(id)
    if (leader === id) leader = undefined
  }
  return {
    ...found,
    scheduler,
    network,
    upTo,
    hanging,
    candidates,
    run,
    kill,
    first: servers.get(leader!)!,
    follower: ids.filter((id) => id !== leader)[upTo(2) - 1]!,
    leader: () => leader,
    end: () => [...servers.keys()].forEach(kill),
  }
}

type Story = (cluster: ReturnType<typeof begun>) => void

/** The target of a transfer is killed: before it stands, before it asks for votes, or before it leads. */
const killedTarget: Story = ({ scheduler, first, follower, upTo, run, kill, leader, say }) => {
  const writing = interval(upTo(10), scheduler).subscribe(() => void first.propose('more'))
  run(50)
  first.transferLeadership(follower)
  run(upTo(80))
  writing.unsubscribe()
  kill(follower)
  run(soonMs)
  if (leader() === undefined) say('waited after a transfer', `no leader ${soonMs} ms after its target was killed`)
}

/** Both followers notice at the same moment that the leader has ended, and their logs are equal. */
const together: Story = ({ first, candidates, run, kill, say }) => {
  kill(first.id)
  run(soonMs)
  if (candidates.length !== 1) say('shared votes', `these stood: ${candidates.join(' ')}`)
}

/** One follower has the whole log, but has not applied it. The leader is killed, or its machine loses power. */
const behind: Story = ({ network, upTo, first, follower, hanging, run, kill, leader, say }) => {
  hanging.add(follower)
  for (let i = 0; i < 1_100; i++) first.propose('more')
  run(500)
  const isSilent = upTo(2) === 1
  if (isSilent) network.isolate(first.id)
  kill(first.id)
  run(soonMs + (isSilent ? defaultTuning.electionTimeoutMs.max : 0))
  if (leader() === undefined || leader() === follower) say('led while behind', `${follower} is behind, and ${leader() ?? 'nobody'} leads`)
}

/** Both followers are behind. One of them must lead in the end. */
const allBehind: Story = ({ network, first, hanging, run, kill, leader, say }) => {
  for (const id of ids) hanging.add(id)
  for (let i = 0; i < 1_100; i++) first.propose('more')
  run(500)
  network.isolate(first.id)
  kill(first.id)
  run(6 * defaultTuning.electionTimeoutMs.max)
  if (leader() === undefined) say('all waited', 'no leader, because all are behind')
}

/** A process ends at a bad moment. One server must take its place without an election timeout, and be able to serve. */
export const successors: Scenario = {
  name: 'successors',
  checks: ['waited after a transfer', 'shared votes', 'led while behind', 'all waited', 'stood early', 'trace of successors'],
  run: (seed) => {
    const cluster = begun(seed)
    const story = [killedTarget, together, killedTarget, behind, allBehind][seed % 5]!
    story(cluster)
    cluster.end()
    return cluster.violations()
  },
}
