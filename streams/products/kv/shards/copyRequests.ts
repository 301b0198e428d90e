import { either } from 'fp-ts'
import { defaultIfEmpty, defer, EMPTY, last, map, mergeMap, type Observable, of, type SchedulerLike, timeout } from 'rxjs'
import { KvReader, Writer } from '../../../../src/products/kv/bytes.js'
import { bytes, type Codec, flag, natural, nullable, struct, tagged } from '../../../../src/products/kv/codec.js'
import { anonymous } from '../../../../src/products/kv/command.js'
import { divisionVersion, type TakeCopy } from '../../../../src/products/kv/division/commands.js'
import { type Position, positionCodec } from '../../../../src/products/kv/division/state.js'
import { decodeRequest, encodeRequest } from '../../../../src/products/kv/requestCodec.js'
import { isAnswer } from '../../../../src/products/kv/result.js'
import { present } from '../../../base/rx/present.js'
import type { KvServer } from '../server/kvServer.js'
import type { Raft } from '../../../server/createRaft.js'

/*
 * The two groups of a division may have no machine in common. All machines are members of the map's group, so its
 * connections carry the copy. They need no leader of the map for that.
 */

/** A replica of the new group says what it has applied. */
export interface Receipt {
  /** False if it could not apply the command. */
  readonly isTaken: boolean
  /** Null before the first piece, and after the last. */
  readonly position: Position | null
  readonly hasBegun: boolean
  readonly isAlarmed: boolean
}

/** Without a request it only asks for the receipt. */
interface CopyQuestion {
  readonly _tag: 'Copy'
  readonly group: number
  readonly request: Uint8Array | null
}

const questionCodec = tagged<CopyQuestion>('question', { Copy: [1, { group: natural(), request: nullable(bytes) }] })
const receiptCodec = nullable(struct<Receipt>({ isTaken: flag, position: nullable(positionCodec), hasBegun: flag, isAlarmed: flag }))

const encode = <A>(codec: Codec<A>, value: A): Uint8Array => {
  const writer = new Writer()
  codec.write(writer, value)
  return writer.take()
}

const decode = <A>(codec: Codec<A>, encoded: Uint8Array): A | null => {
  const reader = new KvReader(encoded)
  return either.getOrElseW(() => null)(reader.done(codec.read(reader)))
}

/** Brings a command to the replica of a group on a machine. Emits its receipt, or null if there is none in time. */
export type SendCopy = (machine: string, group: number, command: TakeCopy | null) => Observable<Receipt | null>

const answerMs = 2_000

/** `raft` is the server of the map. */
export const sendingCopies =
  (raft: Pick<Raft, 'ask'>, scheduler: SchedulerLike): SendCopy =>
  (machine, group, command) => {
    const request = command && encodeRequest({ caller: anonymous, command })
    return defer(() => raft.ask(machine, encode<CopyQuestion>(questionCodec, { _tag: 'Copy', group, request })) ?? EMPTY).pipe(
      timeout({ first: answerMs, scheduler, with: () => EMPTY }),
      map((answer) => decode(receiptCodec, answer)),
      defaultIfEmpty(null),
    )
  }

/** Answers `SendCopy`. A follower forwards the command to its leader. */
export const takingCopies =
  (serverOf: (group: number) => KvServer | undefined) =>
  (asked: Uint8Array): Observable<Uint8Array> =>
    of(decode(questionCodec, asked)).pipe(
      mergeMap((question) => {
        const server = question === null ? undefined : serverOf(question.group)
        return server === undefined ? of(null) : take(server, question!.request).pipe(map((isTaken) => receiptOf(server, isTaken)))
      }),
      map((receipt) => encode(receiptCodec, receipt)),
    )

const take = ({ raft }: KvServer, request: Uint8Array | null): Observable<boolean> => {
  if (request === null) return of(true)
  const isCopy = either.exists(({ command }: { readonly command: { readonly _tag: string } }) => command._tag === 'TakeCopy')
  if (!isCopy(decodeRequest(request)) || (present(raft.stateMachineVersion$) ?? 0) < divisionVersion) return of(false)
  return raft.propose(request).progress$.pipe(
    last(),
    map((event) => event._tag === 'Applied' && isAnswer(event.result)),
  )
}

const receiptOf = (server: KvServer, isTaken: boolean): Receipt => {
  const { divisions, historyId, alarms } = server.store()
  return { isTaken, position: divisions.incoming?.position ?? null, hasBegun: historyId !== null, isAlarmed: alarms.length > 0 }
}
