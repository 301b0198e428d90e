import { finalize, interval, mergeMap, type Observable } from 'rxjs'
import { now } from '../../../server/cluster.js'
import { scanWithLeader } from '../../../server/plannedChanges.js'
import { findings, type Scenario } from './scenario.js'
import { progressOf } from '../../../progress.js'

const changes = ['close', 'removal', 'refused removal', 'transfer'] as const

/** The leader of a scan leaves by plan, while it works and a follower reads and proposes. */
export const plannedChanges: Scenario = {
  name: 'planned changes',
  checks: ['reads', 'proposals', 'work'],
  run: (seed) => {
    const { say, violations } = findings()
    const { leader, followers, network, scheduler, run, keepCalling } = scanWithLeader({ seed })
    const change = changes[seed % changes.length]!
    const work$ = interval(5, scheduler).pipe(mergeMap((): Observable<{ readonly _tag: string }> => progressOf(leader.propose(1))))
    const lastClaim = (): void => {
      const isLeader = now(leader.role$) === 'Leader'
      leader.propose(1).subscribe(({ _tag }) => _tag === 'Applied' && !isLeader && say('work', 'a successor has applied a claim'))
    }
    leader
      .whileLeading(work$.pipe(finalize(lastClaim)))
      .subscribe(({ _tag }) => _tag === 'Stopped' && say('work', 'close() has refused the work'))
    const reads = keepCalling([followers[0]!], (server) => server.readValue())
    if (change === 'refused removal') network.isolate(followers[1]!.id)
    const proposals = keepCalling([followers[0]!])

    if (change === 'close') leader.close()
    else if (change === 'transfer') leader.transferLeadership()
    else leader.changeMembership({ remove: [leader.id] })
    run(3_000)

    if (reads().join() !== 'Read,|') say('reads', `at a ${change}, reads end as ${reads().join()}`)
    if (proposals().join() !== 'Applied,|') say('proposals', `at a ${change}, proposals end as ${proposals().join()}`)
    return violations()
  },
}
