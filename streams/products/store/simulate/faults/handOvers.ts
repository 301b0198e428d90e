import { present } from '../../../../base/rx/present.js'
import { defaultTuning } from '../../../../server/options/options.js'
import type { Dispatched } from '../../dispatch/dispatch.js'
import { internalsOfStore, missingSlicesOf } from '../../internals.js'
import { oneOf, whole } from '../../../../testing/simulate/random.js'
import type { AppMachine } from '../cluster/machine.js'
import type { StoreFault } from './fault.js'
import { ask, close, downMs, tell } from './handling.js'

/* Acts of the operator in a healthy cluster, at the worst moment. No other fault excuses a loss. */

/** A replica gets SIGTERM while a command of its own is on the way to the log. */
const cleanStop: StoreFault['act'] = async ({ cluster }, random, forMs) => {
  const { operator, run, checks } = cluster
  await cluster.allReady()
  const stopped: AppMachine[] = []
  const stop = (machine: AppMachine, dispatched: Dispatched): void => {
    const { store, process } = machine.running!
    watching.unsubscribe()
    tell(cluster, `restarts ${machine.id}, which has a command in flight`)
    process.lifetime.add(() => stopped.push(machine))
    process.after(whole(random, { min: 1, max: 10 }), () => machine.close(whole(random, downMs)))
    dispatched.watched$.subscribe(({ _tag }) => {
      if (present(store.stopped$) !== null && _tag === 'Indeterminate')
        run.story.fail('members', `\`close()\` has cut off a command at ${machine.id}, though the cluster is healthy.`)
    })
  }
  const watching = checks.dispatched$.subscribe(({ id, dispatched }) => {
    const machine = cluster.servers.find(({ running }) => running?.store.id === id)
    if (machine !== undefined) stop(machine, dispatched)
  })
  const isStopping = await operator.until(() => watching.closed, forMs)
  watching.unsubscribe()
  if (isStopping) await cluster.waitFor(() => (stopped.length === 0 ? ['`close()` does not end.'] : []))
  else {
    // Only pages dispatch, and they must go on at another replica.
    const machine = oneOf(random, cluster.servers)
    tell(cluster, `restarts ${machine.id}`)
    await close(cluster, machine, whole(random, downMs))
  }
  await cluster.allReady()
  return true
}

const countMissingSlices = ({ running }: AppMachine): number =>
  running === null ? 0 : missingSlicesOf(internalsOfStore(running.store)).length

/**
 * A follower stores each entry, and applies none. Then the leader hands over, and must choose another one, unless all
 * others lack more slices.
 */
const slowSuccessor: StoreFault['act'] = async ({ cluster }, random, forMs) => {
  const { operator, run, app } = cluster
  await cluster.allReady()
  const leader = cluster.leader()
  if (leader === null) return false
  const followers = cluster.servers.filter((machine) => machine !== leader)
  const slow = oneOf(random, followers)
  const { commitIndex } = leader.server!
  run.story.tell('fault', `${slow.id} applies no entry`)
  slow.isApplying$.next(false)
  await operator.until(() => (leader.server?.commitIndex ?? 0) > commitIndex, forMs)
  const committed = leader.server?.commitIndex ?? 0
  await operator.sleep(5 * (app.heartbeatMs ?? defaultTuning.heartbeatMs))
  const isBehind = (slow.server?.lastApplied ?? Infinity) < committed
  if (isBehind) {
    tell(cluster, `asks ${leader.id} to hand over`)
    const tolerated = Math.max(countMissingSlices(slow), countMissingSlices(leader))
    const hasChoice = followers.some((other) => other !== slow && countMissingSlices(other) <= tolerated)
    const next = await ask(leader, (store) => store.raft.transferLeadership().result())
    if (hasChoice && next?.leader === slow.id) run.story.fail('members', `${leader.id} has handed over to ${slow.id}, which cannot serve.`)
  }
  const { enter } = slow.running?.process ?? operator
  enter(() => slow.isApplying$.next(true))
  run.story.tell('fault', `is over: ${slow.id} applies no entry`)
  return isBehind
}

const forMs = { min: 1_000, max: 3_000 }

export const handOvers = {
  cleanStop: { weight: 2, forMs, turn: 'alone', act: cleanStop },
  slowSuccessor: { weight: 1, forMs, turn: 'alone', act: slowSuccessor },
} satisfies Readonly<Record<string, StoreFault>>
