import { concatMap, defer, EMPTY, expand, filter, from, last, map, mergeMap, type Observable, of, type SchedulerLike } from 'rxjs'
import { takeWhile, timer } from 'rxjs'
import type { GivingCommand, TakeCopy } from '../../../../src/products/kv/division/commands.js'
import { firstPosition, isCaughtUp, nextPiece } from '../../../../src/products/kv/division/nextPiece.js'
import { commandsOf, encodePiece } from '../../../../src/products/kv/division/piece.js'
import type { Copying, Position, Switched } from '../../../../src/products/kv/division/state.js'
import type { Part } from '../../../../src/products/kv/part.js'
import type { KvStore } from '../../../../src/products/kv/store.js'
import { groupIn, type ShardMap } from '../../../../src/products/kv/shards/map.js'
import { inTimeSlices } from '../../../stateMachine/inTimeSlices.js'
import type { Receipt, SendCopy } from './copyRequests.js'

export interface CopyingOptions {
  readonly store: () => KvStore
  readonly shards: () => ShardMap
  /** Proposes to the old group. Emits true if the command was executed. */
  readonly execute: (command: GivingCommand) => Observable<boolean>
  readonly send: SendCopy
  readonly maxCommandBytes: number
  readonly scheduler: SchedulerLike
}

/** The steps in which the leader of the old group feeds the new one. Each ends at its first failure. */
export interface Copier {
  /** Copies the keys, follows their changes, and switches. Emits each position of the new group. */
  readonly copy: (copying: Copying, goesOn: () => boolean) => Observable<Position>
  /** Brings the rest to the new group. Emits if that serves. */
  readonly finish: (switched: Switched) => Observable<unknown>
}

/** The pause before each piece of keys. Only one piece is in flight, so this bounds the pace. */
const paceMs = 10
/** The most bytes of a piece in one command, and the room that the command needs beside them and its prefix. */
const maxChunkBytes = 1 << 19
const envelopeBytes = 64

export const copier = ({ store, shards, execute, send, maxCommandBytes, scheduler }: CopyingOptions): Copier => {
  let failures = 0

  /** The map may name a former leader. So each second try after a failure goes to another replica. */
  const ask = (group: number, command: TakeCopy | null): Observable<Receipt | null> =>
    defer(() => {
      const { leader = null, replicas = {} } = groupIn(shards(), group) ?? {}
      const members = Object.keys(replicas)
      const machine = (failures % 2 === 0 ? leader : null) ?? members[(failures >> 1) % members.length]
      return machine === undefined ? of(null) : send(machine, group, command)
    })

  /** Emits the last receipt, unless a command was lost or refused. */
  const askAll = (group: number, commands: ReadonlyArray<TakeCopy | null>): Observable<Receipt> =>
    from(commands).pipe(
      concatMap((command) => ask(group, command)),
      takeWhile((receipt) => receipt?.isTaken === true, true),
      last(),
      mergeMap((receipt) => {
        if (receipt !== null && (receipt.isTaken || receipt.hasBegun || receipt.isAlarmed)) return [receipt]
        failures++
        return []
      }),
    )

  const deliver = (part: Part, piece: Uint8Array): Observable<Receipt> => {
    const room = Math.max(1, maxCommandBytes - part.prefix.length - envelopeBytes)
    return askAll(part.group, commandsOf(part, piece, Math.min(maxChunkBytes, room)))
  }

  const finish: Copier['finish'] = (switched) => deliver(switched, switched.rest).pipe(filter(({ hasBegun }) => hasBegun))

  /** From the switch on, the new group has to check the rights. A later change of users waits for it. */
  const hasUsers = (group: number): boolean => {
    const one = groupIn(shards(), group)
    return one?.copy !== undefined && (one.users ?? 0) >= (shards().users?.edition ?? Infinity)
  }

  /** Writes to the prefix wait from here on, so the rest follows at once. Emits only if the switch was refused. */
  const trySwitch = ({ prefix, group }: Copying, position: Position): Observable<unknown> =>
    execute({ _tag: 'SwitchDivision', prefix, group, position }).pipe(
      mergeMap(() => {
        const { outgoing } = store().divisions
        return outgoing?._tag === 'Switched' ? finish(outgoing).pipe(mergeMap(() => EMPTY)) : of(null)
      }),
    )

  const advance = (copying: Copying, position: Position): Observable<Receipt> =>
    defer(() => {
      const now = store()
      if (now.divisions.outgoing?._tag !== 'Copying' || now.divisions.outgoing.group !== copying.group) return EMPTY
      return inTimeSlices(scheduler, () => nextPiece(now, copying, position)).pipe(
        mergeMap((piece) => {
          const delivered$ = defer(() => deliver(copying, encodePiece(piece)))
          if (position.nextKey !== null || !isCaughtUp(now, piece)) return delivered$
          const waited$ = hasUsers(copying.group) ? trySwitch(copying, position) : timer(10 * paceMs, scheduler)
          return waited$.pipe(mergeMap(() => delivered$))
        }),
      )
    })

  const copy: Copier['copy'] = (copying, goesOn) => {
    const { prefix, group } = copying
    const positionIn = ({ position }: Receipt): Position => position ?? firstPosition(copying)
    return askAll(group, [null]).pipe(
      expand((receipt) => {
        if (receipt.hasBegun || !goesOn()) return EMPTY
        if (receipt.isAlarmed) return execute({ _tag: 'CallOffDivision', prefix, group, reason: 'DiskAlarm' }).pipe(mergeMap(() => EMPTY))
        const position = positionIn(receipt)
        return timer(position.nextKey === null ? 0 : paceMs, scheduler).pipe(mergeMap(() => advance(copying, position)))
      }),
      map(positionIn),
    )
  }

  return { copy, finish }
}
