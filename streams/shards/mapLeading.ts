import { concatMap, defer, EMPTY, filter, ignoreElements, map, merge, mergeMap, type Observable, type SchedulerLike } from 'rxjs'
import { take, timeout } from 'rxjs'
import { either } from 'fp-ts'
import { type Acted, lose, regain } from '../../src/shards/actions.js'
import { unfitMachine } from '../../src/shards/checks.js'
import { mapMembersChange, type Members } from '../../src/shards/duties.js'
import { addressesIn, type ShardMap } from '../../src/shards/map.js'
import { whileLeading } from '../kv/server/leaderWork.js'
import { present } from '../base/rx/present.js'
import type { ServerToAdd } from '../raft/server/membershipRequest.js'
import type { Store } from '../store/createStore.js'
import { later, membersIn, settledIn } from './leading.js'
import { mapSlice } from './mapSlice.js'
import { silence } from './silence.js'
import { stepwise } from './stepwise.js'

export interface MapLeadingOptions {
  readonly store: Store<{ readonly shards: ShardMap }>
  readonly copies: number
  /** Null: never. */
  readonly lostAfterMs: number | null
  readonly scheduler: SchedulerLike
}

/**
 * The leader of the map begins the map, makes each machine a member so that it learns the map, and notices
 * which machines are lost. All other work is done where the groups are. Emits nothing.
 */
export const mapLeading = ({ store, copies, lostAfterMs, scheduler }: MapLeadingOptions): Observable<never> => {
  const { raft } = store
  const next = (): Observable<unknown> | null => {
    const state = present(raft.state$)
    const configuration = state && settledIn(state)
    if (configuration === null) return null
    const { shards } = store.getState()
    const members = membersIn(configuration)
    if (shards.epoch === 0) return store.dispatch(mapSlice.begun({ machines: members.voters, copies }))
    const unfit = unfitMachine(shards)
    if (unfit !== undefined) return store.dispatch(mapSlice.left(unfit))
    const newcomer = Object.keys(shards.machines).find((id) => shards.machines[id]!.isNew === true && !isMember(members, id))
    if (newcomer !== undefined) return store.dispatch(mapSlice.admitted(newcomer))
    const change = mapMembersChange(shards, members)
    if (change === null) return null
    const changing = (): Observable<unknown> => raft.changeMembership({ ...change, add: change.add.map((id) => serverOn(id, shards)) })
    if (change.remove.length === 0) return changing()
    // A machine that is removed hears nothing more. First some heartbeats inform it that its replicas have left.
    return changed$.pipe(take(1), timeout({ first: state!.settings.electionTimeoutMs.min, scheduler, with: changing }))
  }
  const changed$ = merge(later(store.state$), later(raft.state$.pipe(map(settledIn))))
  const noticing$ = lostAfterMs === null ? EMPTY : defer(() => silence({ raft, afterMs: lostAfterMs, scheduler }))
  const judging$ = noticing$.pipe(
    mergeMap((silent) => Array.from(silent, ([id, isSilent]) => ({ id, isSilent }))),
    filter(({ id, isSilent }) => isNews((isSilent ? lose : regain)(store.getState().shards, id), store.getState().shards)),
    concatMap(({ id, isSilent }) => store.dispatch((isSilent ? mapSlice.lost : mapSlice.regained)(id))),
    ignoreElements(),
  )
  return whileLeading(raft.role$, merge(stepwise(next, changed$, scheduler), judging$))
}

const isNews = (acted: Acted, shards: ShardMap): boolean => either.isRight(acted) && acted.right !== shards

const isMember = ({ voters, learners }: Members, id: string): boolean => voters.includes(id) || learners.includes(id)

/** A machine as a new member of the map's group. */
export const serverOn = (id: string, { machines }: ShardMap): ServerToAdd => ({ id, learner: true, ...addressesIn(machines[id] ?? {}) })
