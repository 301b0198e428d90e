import { from, map, merge, mergeMap, of, type SchedulerLike, timer } from 'rxjs'
import type { StateMachine } from '../../../../streams/stateMachine/stateMachine.js'
import { utf8 } from '../../../../streams/wire/codec.js'
import { createRaft, type Raft } from '../../../../streams/server/createRaft.js'
import { VirtualScheduler } from '../../../../streams/base/time/heapScheduler.js'
import type { Network } from '../../../../streams/network/network.js'
import { memoryNetwork } from '../../../../streams/network/memory/memoryNetwork.js'
import { memoryStorage } from '../../../../streams/storage/memory/memoryStorage.js'
import type { Server } from '../../../../src/raft/state/server.js'
import { seeded } from '../../../../streams/testing/random.js'
import { traceChecker } from '../../../../streams/testing/trace/figure2/accepts.js'
import { trace } from '../../../../streams/testing/trace/trace.js'
import { findings, type Scenario, spread } from './scenario.js'

const faultyMs = 4_000
const healedMs = 6_000
const longestElectionsMs = 10_000

/**
 * Whole servers on the real streams in virtual time. The network loses, doubles, reorders and delays messages. Slow
 * disks lose power in the middle of a write. There are frequent snapshots, kills, cuts, a client that writes, and
 * readers at every server. The checks are the invariants in every server, the trace, the client, which remembers
 * acknowledged writes, the readers, and, after the last fault, the convergence of all servers to one state.
 */
export const streams: Scenario = {
  name: 'streams',
  checks: ['stopped', 'trace of streams', 'acknowledged', 'read', 'state', 'convergence'],
  run: (seed) => {
    const random = seeded(spread(seed))
    const ids = ['n1', 'n2', 'n3', 'n4', 'n5'].slice(0, seed % 4 === 0 ? 5 : 3)
    // As in Figure 2, a leader that is cut off goes on leading.
    const elections = seed % 3 === 1 ? { preVote: false, checkQuorum: false } : {}
    // Clients propose at any server then.
    const forwardProposals = seed % 4 === 1
    const scheduler = new VirtualScheduler()
    const network = memoryNetwork({ scheduler, random, delayMs: { min: 1, max: 30 }, loss: 0.05, duplication: 0.05, reordering: 0.1 })
    const disks = new Map(
      ids.map((id) => [id, memoryStorage(ids, { scheduler, random, writeMs: 1 + Math.floor(random() * 40), onAbandon: 'torn' })]),
    )
    const { say, violations } = findings()
    const next = traceChecker()
    let traced = true
    const servers = new Map<string, Raft<string, string>>()
    const states = new Map<string, Server>()
    const journals = new Map<string, string>()
    const acknowledged: string[] = []

    const start = (id: string): void => {
      const server = createRaft<string, string>({
        id,
        network: echoing(network.join(id), random, scheduler),
        storage: disks.get(id)!,
        codec: utf8,
        scheduler,
        random,
        maxSnapshotChunkBytes: 200,
        ...elections,
        forwardProposals,
        stateMachine: journal((text) => journals.set(id, text)),
        snapshots: { everyEntries: 12, take: (index) => of({ index, data: utf8.encode(journals.get(id)!) }) },
      })
      servers.set(id, server)
      server.inspect$.pipe(trace()).subscribe((line) => {
        const why = traced ? next(line) : null
        if (why === null) return
        say('trace of streams', why)
        traced = false
      })
      server.state$.subscribe((state) => states.set(id, state))
      server.stopped$.subscribe((reason) => {
        if (reason._tag !== 'Killed' && reason._tag !== 'Closed') say('stopped', `${id}: ${reason.message}`)
      })
      server.start()
    }
    const propose = (word: string): void => {
      const leader = ids
        .filter((id) => states.get(id)?.role._tag === 'Leader')
        .sort((a, b) => states.get(b)!.currentTerm - states.get(a)!.currentTerm)[0]
      if (leader === undefined) return
      servers
        .get(forwardProposals ? ids[word.length % ids.length]! : leader)!
        .propose(word)
        .subscribe((event) => {
          if (event._tag === 'Applied') acknowledged.push(event.result)
        })
    }
    /** A reader at that server must see the last acknowledged write. */
    const read = (id: string): void => {
      const newest = acknowledged.at(-1)
      servers
        .get(id)!
        .read$(() => journals.get(id)!)
        .subscribe((event) => {
          if (event._tag !== 'Read' || newest === undefined) return
          if (!event.value.split(' ').includes(newest)) say('read', `${id} does not show ${newest}, which was acknowledged`)
        })
    }
    const down = new Set<string>()
    const disturb = (): void => {
      const id = ids[Math.floor(random() * ids.length)]!
      const what = random()
      if (down.has(id)) {
        down.delete(id)
        start(id)
      } else if (what < 0.3 && down.size < ids.length - 1) {
        down.add(id)
        servers.get(id)!.kill()
      } else if (what < 0.5) network.isolate(id)
      else if (what < 0.6) network.cutOneWay(id, ids[Math.floor(random() * ids.length)]!)
      else if (what < 0.7) servers.get(id)!.transferLeadership()
      else network.heal()
    }

    try {
      for (const id of ids) start(id)
      for (let n = 0; scheduler.now() < faultyMs; n++) {
        if (n % 8 === 0) disturb()
        for (let i = Math.floor(random() * 3); i > 0; i--) propose(`${n}/${i}`)
        for (const id of ids) read(id)
        scheduler.runUntil(scheduler.now() + 25)
      }
      network.heal()
      network.setFaults({ loss: 0, duplication: 0, reordering: 0 })
      for (const id of down) start(id)
      // A follower hangs from now on, when it is about to lead. The others must continue without it.
      const hung = seed % 3 === 0 ? ids[0]! : null
      if (hung !== null) {
        for (const server of servers.values()) server.transferLeadership(hung)
        network.isolate(hung)
      }
      scheduler.runUntil(scheduler.now() + healedMs / 2)
      // Two servers that split their votes again and again need a few more elections.
      const leads = (): boolean => ids.some((id) => id !== hung && states.get(id)?.role._tag === 'Leader')
      for (let waitedMs = 0; waitedMs < longestElectionsMs && !leads(); waitedMs += 100) scheduler.runUntil(scheduler.now() + 100)
      propose('last')
      scheduler.runUntil(scheduler.now() + healedMs / 2)
      const reached = ids.filter((id) => id !== hung)
      expectOneState(
        reached.map((id) => ({ id, state: states.get(id)!, journal: journals.get(id)! })),
        say,
      )
      const lines = new Set(journals.get(reached[0]!)!.split(' '))
      for (const line of acknowledged) if (!lines.has(line)) say('acknowledged', `${line} was acknowledged and is not there`)
    } catch (error) {
      say('stopped', (error as Error).message)
    }
    for (const server of servers.values()) server.kill()
    return violations()
  },
}

/** Delivers one message in thirty again, up to two seconds later, when the messages around it are long gone. */
const echoing =
  (network: Network, random: () => number, scheduler: SchedulerLike): Network =>
  (message$) =>
    from(network(message$)).pipe(
      mergeMap((event) =>
        event._tag === 'Received' && random() < 1 / 30
          ? merge(of(event), timer(Math.floor(random() * 2_000), scheduler).pipe(map(() => event)))
          : of(event),
      ),
    )

/** The state is the text of all commands so far, each with its index. The answer is the new part. */
const journal =
  (tell: (text: string) => void): StateMachine<string, string> =>
  (apply$, snapshot) => {
    let text = snapshot === null ? '' : utf8.decode(snapshot.data)
    tell(text)
    return apply$.pipe(
      map(({ index, command }) => {
        const line = `${index}:${command}`
        tell((text = `${text} ${line}`))
        return { index, result: line }
      }),
    )
  }

const expectOneState = (
  servers: ReadonlyArray<{ readonly id: string; readonly state: Server; readonly journal: string }>,
  say: (check: string, why: string) => void,
): void => {
  const [leader, ...others] = servers.filter(({ state }) => state.role._tag === 'Leader')
  if (leader === undefined || others.length > 0) return say('convergence', `${others.length + 1} lead, or none`)
  if (!leader.journal.endsWith(':last')) say('convergence', 'nothing new is taken')
  for (const { id, state, journal: theirs } of servers) {
    if (state.lastApplied !== leader.state.log.lastIndex) say('convergence', `${id} is behind`)
    else if (theirs !== leader.journal) say('state', `${id} has another state than ${leader.id}`)
  }
}
