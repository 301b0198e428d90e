import {
  concat,
  connect,
  EMPTY,
  exhaustMap,
  ignoreElements,
  map,
  merge,
  type Observable,
  type SchedulerLike,
  timer,
  withLatestFrom,
} from 'rxjs'
import { type Configuration, members, voterSets } from '../../../src/raft/state/configuration.js'
import type { Membership } from '../../server/contract/membershipRequest.js'
import type { Raft } from '../../server/contract/raftServer.js'
import { duringLead } from '../../server/life/whileLeading.js'
import type { Tabs } from './presence.js'

/** The part of a `Raft` that a cluster of tabs uses. It is the same for all commands. */
export type TabRaft = Pick<
  Raft,
  'id' | 'start' | 'close' | 'stopped$' | 'role$' | 'leader$' | 'configuration$' | 'changeMembership' | 'transferLeadership'
>

/** The change that the leader `id` must make so that the members are the open tabs; null if they are. */
export const changeFor = (id: string, configuration: Configuration, { open }: Tabs): Membership | null => {
  const present = members(configuration)
  const voters: ReadonlyArray<string> = voterSets(configuration).flat()
  const remove = present.filter((member) => member !== id && !open.has(member))
  if (remove.length > 0) return { remove }
  const add = [...open].filter((name) => !present.some((member) => member === name))
  if (add.length > 0) return { add }
  const promote = present.filter((member) => open.has(member) && !voters.includes(member))
  return promote.length > 0 ? { promote } : null
}

/**
 * The server that is to lead in place of `id`: one in a tab that the user can see. The server of a closed tab also
 * makes way for one in a hidden tab. Null if `id` is to lead on.
 */
export const successorOf = (id: string, configuration: Configuration, { open, visible }: Tabs): string | null => {
  if (visible.has(id)) return null
  const voters = voterSets(configuration)
    .flat()
    .filter((voter) => open.has(voter))
  return voters.find((voter) => visible.has(voter)) ?? (open.has(id) ? null : (voters[0] ?? null))
}

/** After a transfer that failed, the next one waits so long: commands wait during each. */
const transferAgainMs = 10_000

/**
 * The leader maintains a cluster of tabs: the members are the tabs that are open, and a hidden tab hands over.
 *
 *   role$   f--l---------------f---     l: leads
 *   tabs$   -a---a--b---c---c---c--     a: n1 is open; b: n2 too; c: the user sees only n2
 *   asks    --------+---2----------     +: add n2; 2: hand over to n2
 */
export const leading = (raft: TabRaft, tabs$: Observable<Tabs>, scheduler: SchedulerLike): Observable<never> => {
  const { id, role$, configuration$ } = raft
  const atWork$ = tabs$.pipe(
    withLatestFrom(configuration$),
    connect((seen$) =>
      merge(
        seen$.pipe(
          map(([tabs, configuration]) => changeFor(id, configuration, tabs)),
          exhaustMap((change) => (change === null ? EMPTY : raft.changeMembership(change).progress$)),
        ),
        seen$.pipe(
          map(([tabs, configuration]) => successorOf(id, configuration, tabs)),
          exhaustMap((to) => (to === null ? EMPTY : concat(raft.transferLeadership(to).progress$, timer(transferAgainMs, scheduler)))),
        ),
      ),
    ),
  )
  return duringLead(role$, atWork$).pipe(ignoreElements())
}
