import { concatMap, defer, EMPTY, exhaustMap, from, ignoreElements, map, merge, type Observable, type SchedulerLike } from 'rxjs'
import { take, timeout } from 'rxjs'
import { either } from 'fp-ts'
import { membersOf, type Simple } from '../../../../src/raft/state/configuration.js'
import { type Acted, hear, lose, regain, termLeap } from '../../../../src/products/kv/shards/actions.js'
import { mapVersion, unfitMachine } from '../../../../src/products/kv/shards/checks.js'
import { dueRecovery, mapMembersChange, type Members } from '../../../../src/products/kv/shards/duties.js'
import { addressesIn, type Machine, type ShardMap } from '../../../../src/products/kv/shards/map.js'
import type { StoreCommand } from '../../../../src/products/store/format/command.js'
import { duringLead } from '../../../server/life/whileLeading.js'
import { present } from '../../../base/rx/present.js'
import type { ServerToAdd } from '../../../server/contract/membershipRequest.js'
import type { Store } from '../../store/createStore.js'
import { later, membersIn, appliedConfiguration } from './leading.js'
import { mapSlice } from './mapSlice.js'
import { silence } from './silence.js'
import { stepwise } from './stepwise.js'

export interface MapLeadingOptions {
  readonly store: Store<{ readonly shards: ShardMap }>
  readonly copies: number
  /** Null: never. */
  readonly lostAfterMs: number | null
  readonly silentAfterMs: number
  readonly scheduler: SchedulerLike
}

/**
 * The leader of the map begins the map, makes each machine a member so that it learns the map, and notices
 * which machines are silent or lost. All other work is done where the groups are. Emits nothing.
 */
export const mapLeading = ({ store, copies, lostAfterMs, silentAfterMs, scheduler }: MapLeadingOptions): Observable<never> => {
  const { raft } = store
  const isRecent = (): boolean => present(raft.stateMachineVersion$)! >= mapVersion
  const next = (): Observable<unknown> | null => {
    const state = present(raft.state$)
    const configuration = state && appliedConfiguration(state)
    if (configuration === null) return null
    const { shards } = store.getState()
    const members = membersIn(configuration)
    if (shards.epoch === 0) return store.dispatch(mapSlice.begun({ machines: members.voters, copies })).progress$
    const unfit = unfitMachine(shards)
    if (unfit !== undefined) return store.dispatch(mapSlice.left(unfit)).progress$
    const newcomer = Object.keys(shards.machines).find((id) => shards.machines[id]!.isNew === true && !isMember(members, id))
    if (newcomer !== undefined) return store.dispatch(mapSlice.admitted(newcomer)).progress$
    const recovery = isRecent() ? dueRecovery(shards) : undefined
    if (recovery !== undefined) return store.dispatch(mapSlice.recovered({ ...recovery, leap: termLeap })).progress$
    const repaired = repairedIn(shards, configuration)
    if (repaired !== undefined) return raft.changeMembership({ remove: [repaired.id], add: [{ ...repaired, learner: true }] }).progress$
    const change = mapMembersChange(shards, members)
    if (change === null) return null
    const changing = (): Observable<unknown> =>
      raft.changeMembership({ ...change, add: change.add.map((id) => serverOn(id, shards)) }).progress$
    if (change.remove.length === 0) return changing()
    // A machine that is removed hears nothing more. First some heartbeats inform it that its replicas have left.
    return changed$.pipe(take(1), timeout({ first: state!.settings.electionTimeoutMs.min, scheduler, with: changing }))
  }
  const changed$ = merge(later(store.state$), later(raft.state$.pipe(map(appliedConfiguration))))
  /**
   * Tells the map who has not answered for `afterMs`, and who answers again. `commandOf` gives null if that changes
   * nothing.
   */
  const judging = (afterMs: number, mark: keyof Machine, commandOf: (id: string, isSilent: boolean) => StoreCommand | null) =>
    defer(() => silence({ raft, afterMs, wasSilent: (id) => store.getState().shards.machines[id]?.[mark] === true, scheduler })).pipe(
      exhaustMap((silent) =>
        from(new Map(silent).set(raft.id, false)).pipe(
          concatMap(([id, isSilent]) => {
            const command = commandOf(id, isSilent)
            return command === null ? EMPTY : store.dispatch(command).progress$
          }),
        ),
      ),
      ignoreElements(),
    )
  const heard = (machine: string, isSilent: boolean): StoreCommand | null =>
    isRecent() && changesMap(store, (shards) => hear(shards, { machine, isSilent })) ? mapSlice.heard({ machine, isSilent }) : null
  const lost = (id: string, isSilent: boolean): StoreCommand | null =>
    changesMap(store, (shards) => (isSilent ? lose : regain)(shards, id)) ? (isSilent ? mapSlice.lost : mapSlice.regained)(id) : null
  const judging$ = merge(judging(silentAfterMs, 'isSilent', heard), lostAfterMs === null ? EMPTY : judging(lostAfterMs, 'isLost', lost))
  return duringLead(raft.role$, merge(stepwise(next, changed$, scheduler), judging$))
}

const changesMap = ({ getState }: MapLeadingOptions['store'], act: (shards: ShardMap) => Acted): boolean => {
  const { shards } = getState()
  const acted = act(shards)
  return either.isRight(acted) && acted.right !== shards
}

/** A member whose replica of the map is another one now. */
const repairedIn = ({ machines }: ShardMap, configuration: Simple): { readonly id: string; readonly incarnation: string } | undefined =>
  membersOf(configuration).flatMap(({ id, incarnation }) => {
    const { mapReplica = incarnation } = machines[id] ?? {}
    return mapReplica === null || mapReplica === incarnation ? [] : [{ id, incarnation: mapReplica }]
  })[0]

const isMember = ({ voters, learners }: Members, id: string): boolean => voters.includes(id) || learners.includes(id)

/** A machine as a new member of the map's group. */
export const serverOn = (id: string, { machines }: ShardMap): ServerToAdd => ({ id, learner: true, ...addressesIn(machines[id] ?? {}) })
