import { scan } from 'rxjs'
import { json, scanMachine } from '../../../../streams/index.js'
import type { Given } from '../../../../streams/server/changes/applyCh.js'
import { ids, scanCluster, type Server, withWaitingSnapshots } from '../../../scan/cluster.js'
import { cluster, now, seen } from '../../../server/cluster.js'
import { findings, type Scenario } from './scenario.js'

const stateMachine = scanMachine((list: number[], n: number) => void list.push(n), [], { result: () => null })

const fold = scan(
  (list: unknown[], given: Given<unknown>) => (given._tag === 'State' ? json<number[]>().decode(given.data) : [...list, given.command]),
  [],
)

/** Three servers of a scan, with subscribers of `apply$` and `value$`. */
const watchedCluster = (seed: number, say: (check: string, why: string) => void) => {
  const scans = scanCluster({ seed })
  const { servers, start, run } = scans
  /** By the server: the length of the last state that it has shown. */
  const shown = ids.map(() => 0)
  const folds: { readonly server: Server; list: unknown[] }[] = []
  const counts = { snapshots: 0 }
  const subscribe = (i: number) => {
    const server = servers[i]!
    const one = { server, list: [] as unknown[] }
    folds.push(one)
    server.apply$.subscribe(({ _tag }) => (counts.snapshots += Number(_tag === 'State')))
    server.apply$.pipe(fold).subscribe((list) => (one.list = list))
    server.value$.subscribe((value) => {
      const { length } = value as number[]
      if (length < shown[i]!) say('past state', `${server.id} shows ${length} commands after ${shown[i]}`)
      shown[i] = length
    })
  }
  const restart = (i: number) => {
    start(i, { stateMachine, snapshots: { everyEntries: 7 } }, withWaitingSnapshots)
    subscribe(i)
  }
  const compare = (i: number) => {
    run(0)
    const state = String(now(servers[i]!.value$))
    for (const { server, list } of folds)
      if (server === servers[i] && list.join() !== state) say('fold', `${server.id} has ${state}, and a fold has ${list.join()}`)
  }
  const crash = (i: number) => {
    servers[i]!.kill()
    shown[i] = 0 // A crash may lose the commit index.
    restart(i)
  }
  const close = (i: number) => {
    void servers[i]!.close()
    while (now(servers[i]!.stopped$) === undefined) run(1)
    restart(i)
  }
  return { ...scans, shown, counts, subscribe, restart, compare, crash, close }
}

/**
 * Subscribers come at random moments, under snapshots, partitions and restarts. Each fold of `apply$` must equal the
 * state, and no server may show a state from before its clean stop.
 */
export const applyCh: Scenario = {
  name: 'applyCh',
  checks: ['fold', 'past state', 'progress'],
  run: (seed) => {
    const { say, violations } = findings()
    const { servers, network, random, run, leader, stops, shown, counts, ...act } = watchedCluster(seed, say)
    const oneOf = <T>(all: ReadonlyArray<T>) => all[Math.floor(random() * all.length)]!
    const isolate = (i: number) => network.isolate(ids[i]!)
    const acts = [act.subscribe, act.subscribe, act.compare, act.crash, act.close, isolate, () => network.heal()]
    for (const i of ids.keys()) act.restart(i)
    for (let n = 0; n < 400; n++) {
      const server = leader() ?? servers[0]!
      seen(server.propose(n))
      run(Math.floor(random() ** 3 * 300))
      if (random() < 0.25) oneOf(acts)(oneOf([...ids.keys()]))
    }
    network.heal()
    run(5_000)
    for (const i of ids.keys()) act.compare(i)
    if (stops.length > 0 || new Set(shown).size > 1 || shown[0]! < 20 || counts.snapshots === 0)
      say('progress', `The servers show ${shown.join()} commands, after ${counts.snapshots} snapshots. ${stops.join()}`)
    return violations()
  },
}

/** A deposed leader closes when it knows the new entries to be committed, while its own are still on its disk. */
export const droppedWrite: Scenario = {
  name: 'dropped write',
  checks: ['dropped write'],
  run: (seed) => {
    const { elect, network, run, create } = cluster({ seed, storage: { writeMs: 20 } })
    const { leader, followers } = elect()
    const { lastIndex } = now(leader.state$)!.log
    network.isolate(leader.id)
    leader.propose('lost').receive()
    run(3_000)
    for (const follower of followers) follower.propose('kept').receive()
    run(500)
    leader.state$.subscribe(({ commitIndex, writeProgress }) => commitIndex > lastIndex && !writeProgress.isComplete && void leader.close())
    network.heal()
    run(3_000)
    leader.kill()
    const again = create(leader.id)
    const commands = seen(again.apply$, (given) => given._tag === 'Command' && given.command)
    again.start()
    run(3_000)
    return commands.join() === 'kept' ? [] : [{ check: 'dropped write', why: `${leader.id} applies ${commands.join()}` }]
  },
}
