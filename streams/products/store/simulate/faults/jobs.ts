import { filter, type Observable, Subscription, timer } from 'rxjs'
import { maxClockSkewMs } from '../../../../../src/products/store/lead/clockVerdict.js'
import { decodeEntry } from '../../../../../src/products/store/log/entry.js'
import { oneOf } from '../../../../testing/simulate/random.js'
import type { StoreFault } from './fault.js'

/* Faults that jobs must survive. Each comes alone, so that its rule can say what a healthy cluster does. */

/** One clock is wrong, and its replica leads or is asked to. It must hand over, and act on no time. */
const wrongLeaderClock: StoreFault['act'] = async ({ cluster, options }, random, forMs) => {
  const { operator, run } = cluster
  await cluster.allReady()
  const machine = oneOf(random, cluster.servers)
  const errorMs = oneOf(random, [1, 1, -1]) * options.maxClockErrorMs
  if (cluster.servers.length < 3 || options.maxClockErrorMs < 2 * maxClockSkewMs) return false
  const fail = (what: string): void => run.story.fail('one wrong clock', `The clock of ${machine.id} is wrong, and it ${what}.`)
  run.story.tell('fault', `the clock of ${machine.id} is off by ${errorMs} ms, and it gets the lead`)
  machine.clockErrorMs = errorMs
  const leader = cluster.leader()
  const watching = cluster.proposing$.subscribe((proposal) => {
    const entry = proposal.machine === machine ? decodeEntry(proposal.command) : null
    if (entry?._tag === 'ClaimTick' && entry.tick.at > run.startsAt + run.time.now + maxClockSkewMs) fail('claims a tick of the future')
    // A leader may still propose what it has made before the jump.
    if (leader !== machine && (entry?._tag === 'Changes' || entry?._tag === 'Hold')) fail(`proposes ${entry._tag}`)
  })
  leader?.running?.process.enter(() => void leader.running?.store.raft.transferLeadership(machine.id).receive())
  await operator.sleep(forMs)
  if (!(await operator.until(() => cluster.leader() !== machine, 30_000))) fail('still leads')
  watching.unsubscribe()
  machine.clockErrorMs = 0
  run.story.tell('fault', `is over: the clock of ${machine.id} is wrong`)
  return true
}

const uploadMs = 300

/** One run costs the election, and the next one is waited for. */
const maxStarts = 2

/** The replicas get a job whose one run blocks its process, and then uploads. It must come to its end. */
const slowJob: StoreFault['act'] = async ({ cluster }, _, forMs) => {
  const { operator, run } = cluster
  await cluster.allReady()
  const at = run.startsAt + run.time.now + 1_000
  // Under the name of an earlier fault, the schedule would make up the tick that was missed there.
  const name = `slowJob ${at}`
  const options = { next: (after: number) => (after < at ? at : null), runs: 'atLeastOnce' } as const
  const jobs = new Subscription()
  const counts = { starts: 0, ends: 0 }
  for (const machine of cluster.servers) {
    const { store, process } = machine.running!
    const work = (): Observable<unknown> => {
      run.story.tell('fault', `a job blocks ${machine.id} for ${forMs} ms`)
      if (++counts.starts > maxStarts) run.story.fail('progress', `A job that blocks for ${forMs} ms was started ${counts.starts} times.`)
      machine.stop(forMs)
      return timer(forMs + uploadMs, process.scheduler)
    }
    // The lags of two blocked leaders would keep the second one too, but only after the others have given it up.
    const earlyElection$ = store.raft.role$.pipe(
      filter((role) => role === 'PreCandidate' && counts.starts === maxStarts && counts.ends === 0),
    )
    jobs.add(earlyElection$.subscribe(() => run.story.fail('progress', `${machine.id} does not wait for a job that has blocked before.`)))
    process.enter(() => {
      const job = store.schedule(name, options, work).subscribe(({ _tag }) => _tag === 'Done' && counts.ends++)
      jobs.add(() => process.enter(() => job.unsubscribe()))
    })
  }
  const hasBegun = await operator.until(() => counts.starts > 0, 5_000)
  await cluster.waitFor(() => (hasBegun && counts.ends === 0 ? ['A slow job does not end.'] : []))
  jobs.unsubscribe()
  return hasBegun
}

export const jobFaults = {
  wrongLeaderClock: { weight: 2, forMs: { min: 1_000, max: 3_000 }, turn: 'alone', act: wrongLeaderClock },
  slowJob: { weight: 1, forMs: { min: 500, max: 3_000 }, turn: 'alone', act: slowJob },
} satisfies Readonly<Record<string, StoreFault>>
