import { map, mergeMap, type Observable, take } from 'rxjs'
import type { KvCommand } from '../../../../../src/products/kv/command.js'
import { revision } from '../../../../../src/products/kv/ids.js'
import { type KvAnswer, sizeOfResult } from '../../../../../src/products/kv/result.js'
import { commandOfDelete, commandOfPut, commandOfTxn } from '../commands.js'
import { execute, type EtcdContext, headerAt } from '../context.js'
import { type GrpcCall, type Method, streaming, unary, whenReserved } from '../grpc.js'
import {
  compactionRequest,
  deleteRangeRequest,
  deleteRangeResponse,
  type Header,
  headerResponse,
  putRequest,
  putResponse,
  rangeRequest,
  type RangeRequest,
  rangeResponse,
  rangeStreamResponse,
} from '../messages/kv.js'
import { type RequestOp, type ResponseOp, txnRequest, type TxnRequest, txnResponse, type TxnResponse } from '../messages/txn.js'
import type { MessageOf } from '../protobuf.js'
import { chunksOf, commandOfRange, keyValueOf, rangeAnswer, refusalToStream } from '../ranges.js'
import { other } from '../status.js'
import { whileTaken } from '../whileTaken.js'
import { wholeRange } from '../wholeRange.js'

type Answer<Tag extends KvAnswer['_tag']> = Extract<KvAnswer, { readonly _tag: Tag }>

/** The service KV: reads, writes, transactions and compaction. */
export const kvService = (context: EtcdContext): Readonly<Record<string, Method>> => {
  const header = ({ revision }: KvAnswer): Header => headerAt(context, revision)
  const executed = <Tag extends KvAnswer['_tag']>(call: GrpcCall, command: KvCommand): Observable<Answer<Tag>> =>
    execute(context, call, command).pipe(whenReserved<KvAnswer>(call, sizeOfResult)) as Observable<Answer<Tag>>
  return {
    Range: unary(rangeRequest, rangeResponse, (request, call) =>
      wholeRange(context, call, commandOfRange(request), request.serializable).pipe(
        whenReserved<Answer<'Ranged'>>(call, sizeOfResult),
        map((answer) => ({ header: header(answer), ...rangeAnswer(request, answer) })),
      ),
    ),
    RangeStream: streaming(rangeRequest, rangeStreamResponse, (request$, call) =>
      request$.pipe(
        take(1),
        mergeMap((request) => {
          const command = commandOfRange(request)
          const refusal = refusalToStream(request)
          if (refusal !== null) throw other('Unimplemented', refusal)
          return wholeRange(context, call, command, request.serializable).pipe(
            mergeMap((answer) => {
              const whole = { header: header(answer), ...rangeAnswer(request, answer) }
              return whileTaken(chunksOf(whole), call, context.scheduler)
            }),
          )
        }),
        map((rangeResponse) => ({ rangeResponse })),
      ),
    ),
    Put: unary(putRequest, putResponse, (request, call) =>
      executed<'Written'>(call, commandOfPut(request)).pipe(map((answer) => putOf(answer, header(answer)))),
    ),
    DeleteRange: unary(deleteRangeRequest, deleteRangeResponse, (request, call) =>
      executed<'Deleted'>(call, commandOfDelete(request)).pipe(map((answer) => deletedOf(answer, header(answer)))),
    ),
    Txn: unary(txnRequest, txnResponse, (request, call) =>
      executed<'TxnDone'>(call, commandOfTxn(request, context.server.store().limits.maxTxnOps)).pipe(
        map((answer) => txnOf(request, answer, header(answer))),
      ),
    ),
    Compact: unary(compactionRequest, headerResponse, (request, call) =>
      execute(context, call, { _tag: 'Compact', revision: revision(Math.max(request.revision, 0)) }).pipe(
        map((answer) => ({ header: header(answer) })),
      ),
    ),
  }
}

const putOf = ({ prevKv }: Answer<'Written'>, header: Header): MessageOf<typeof putResponse> => ({
  header,
  prevKv: prevKv === null ? undefined : keyValueOf(prevKv),
})

const deletedOf = ({ deleted, prevKvs }: Answer<'Deleted'>, header: Header): MessageOf<typeof deleteRangeResponse> => ({
  header,
  deleted,
  prevKvs: prevKvs.map(keyValueOf),
})

const txnOf = ({ success, failure }: TxnRequest, { succeeded, answers }: Answer<'TxnDone'>, header: Header): TxnResponse => {
  const operations = succeeded ? success : failure
  return { header, succeeded, responses: answers.map((answer, i) => responseOf(operations[i]!, answer)) }
}

/** Inside a transaction, headers hold the revision alone, and those of other transactions nothing. */
const responseOf = (request: RequestOp, answer: KvAnswer): ResponseOp => {
  const header: Header = { clusterId: 0n, memberId: 0n, revision: answer.revision, raftTerm: 0 }
  switch (answer._tag) {
    case 'Ranged':
      return { _tag: 'Range', value: { header, ...rangeAnswer(request!.value as RangeRequest, answer) } }
    case 'Written':
      return { _tag: 'Put', value: putOf(answer, header) }
    case 'Deleted':
      return { _tag: 'DeleteRange', value: deletedOf(answer, header) }
    case 'TxnDone':
      return { _tag: 'Txn', value: txnOf(request!.value as TxnRequest, answer, { ...header, revision: 0 }) }
    default:
      throw new TypeError(`A transaction was answered with ${answer._tag}.`)
  }
}
