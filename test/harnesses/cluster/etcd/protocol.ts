import type { KeyValueInput } from '../../../../streams/testing.js'
import * as kv from '../../../../streams/products/kv/etcd/messages/kv.js'
import { compare, txnRequest, type TxnRequest, txnResponse } from '../../../../streams/products/kv/etcd/messages/txn.js'
import { noPut } from '../../etcdCompare/draw.js'
import type { Protocol, Reply } from '../http.js'
import type { EtcdPorts, Told } from './ports.js'

/** Versions and revisions are compared, or values. */
const targets = { createRevision: 1, value: 3 } as const

/** A transaction that writes if the key was created at this revision; 0: if there is no such key. */
export const ifCreatedAt = (key: string, createRevision: number, ...success: TxnRequest['success']): TxnRequest => ({
  compares: [{ ...compare.absent, key: Buffer.from(key), target: targets.createRevision, createRevision }],
  success,
  failure: [],
})

const ifValue = (key: string, expected: string, ...success: TxnRequest['success']): TxnRequest => ({
  compares: [{ ...compare.absent, key: Buffer.from(key), target: targets.value, value: Buffer.from(expected) }],
  success,
  failure: [],
})

export const putOf = (key: string, value: string): kv.PutRequest => ({ ...noPut, key: Buffer.from(key), value: Buffer.from(value) })

const replyOf = <Response>(told: Told<Response>, valueOf: (response: Response) => string | boolean | null): Reply =>
  told._tag === 'Done' ? { _tag: 'Done', value: valueOf(told.response) } : { _tag: told._tag }

/** etcd's API. Its writes have no idempotency key. */
export const overEtcd = (ports: EtcdPorts): Protocol => ({
  hasAppends: false,
  read: async (url, key) => {
    const request = { ...kv.rangeRequest.absent, key: Buffer.from(key) }
    const told = await ports.ask(url, '/etcdserverpb.KV/Range', [kv.rangeRequest, kv.rangeResponse], request)
    return replyOf(told, ({ kvs: [found] }) => (found === undefined ? null : Buffer.from(found.value).toString()))
  },
  write: async (url, key, input) => {
    if (input._tag === 'Put') {
      const told = await ports.ask(url, '/etcdserverpb.KV/Put', [kv.putRequest, kv.putResponse], putOf(key, input.value))
      return replyOf(told, () => null)
    }
    if (input._tag === 'CompareAndSet') {
      const told = await ports.ask(url, '/etcdserverpb.KV/Txn', [txnRequest, txnResponse], txnOf(key, input))
      return replyOf(told, ({ succeeded }) => succeeded)
    }
    const request = { key: Buffer.from(key), rangeEnd: new Uint8Array(0), prevKv: false }
    const told = await ports.ask(url, '/etcdserverpb.KV/DeleteRange', [kv.deleteRangeRequest, kv.deleteRangeResponse], request)
    return replyOf(told, () => null)
  },
})

const txnOf = (key: string, { expected, value }: Extract<KeyValueInput, { readonly _tag: 'CompareAndSet' }>): TxnRequest => {
  const put = { _tag: 'Put', value: putOf(key, value) } as const
  return expected === null ? ifCreatedAt(key, 0, put) : ifValue(key, expected, put)
}
