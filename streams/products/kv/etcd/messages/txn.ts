import { bytes, choice, field, flag, int64, type Message, message, type MessageOf, optional, repeated, union, whole } from '../protobuf.js'
import {
  deleteRangeRequest,
  type DeleteRangeRequest,
  deleteRangeResponse,
  header,
  type Header,
  putRequest,
  type PutRequest,
  putResponse,
  rangeRequest,
  type RangeRequest,
  rangeResponse,
} from './kv.js'

/** One of the values from `version` to `lease` is there, and `target` says which. */
export const compare = message({
  result: field(1, choice('EQUAL', 'GREATER', 'LESS', 'NOT_EQUAL')),
  target: field(2, choice('VERSION', 'CREATE', 'MOD', 'VALUE', 'LEASE')),
  key: field(3, bytes),
  version: field(4, whole),
  createRevision: field(5, whole),
  modRevision: field(6, whole),
  value: field(7, bytes),
  lease: field(8, int64),
  rangeEnd: field(64, bytes),
})
export type Compare = MessageOf<typeof compare>

export interface TxnRequest {
  readonly compares: ReadonlyArray<Compare>
  readonly success: ReadonlyArray<RequestOp>
  readonly failure: ReadonlyArray<RequestOp>
}

export type RequestOp =
  | { readonly _tag: 'Range'; readonly value: RangeRequest }
  | { readonly _tag: 'Put'; readonly value: PutRequest }
  | { readonly _tag: 'DeleteRange'; readonly value: DeleteRangeRequest }
  | { readonly _tag: 'Txn'; readonly value: TxnRequest }
  | null

const requestOp: Message<RequestOp> = union({
  Range: [1, () => rangeRequest, 'request_range'],
  Put: [2, () => putRequest, 'request_put'],
  DeleteRange: [3, () => deleteRangeRequest, 'request_delete_range'],
  Txn: [4, () => txnRequest, 'request_txn'],
})

export const txnRequest: Message<TxnRequest> = message({
  compares: repeated(1, compare, 'compare'),
  success: repeated(2, requestOp),
  failure: repeated(3, requestOp),
})

export interface TxnResponse {
  readonly header: Header | undefined
  readonly succeeded: boolean
  readonly responses: ReadonlyArray<ResponseOp>
}

export type ResponseOp =
  | { readonly _tag: 'Range'; readonly value: MessageOf<typeof rangeResponse> }
  | { readonly _tag: 'Put'; readonly value: MessageOf<typeof putResponse> }
  | { readonly _tag: 'DeleteRange'; readonly value: MessageOf<typeof deleteRangeResponse> }
  | { readonly _tag: 'Txn'; readonly value: TxnResponse }
  | null

const responseOp: Message<ResponseOp> = union({
  Range: [1, () => rangeResponse, 'response_range'],
  Put: [2, () => putResponse, 'response_put'],
  DeleteRange: [3, () => deleteRangeResponse, 'response_delete_range'],
  Txn: [4, () => txnResponse, 'response_txn'],
})

export const txnResponse: Message<TxnResponse> = message({
  header: optional(1, header),
  succeeded: field(2, flag),
  responses: repeated(3, responseOp),
})
