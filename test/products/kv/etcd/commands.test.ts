import { describe, expect, it } from '@jest/globals'
import { leaseId } from '../../../../src/products/kv/ids.js'
import { key, single } from '../../../../src/products/service/key.js'
import { commandOfPut, commandOfTxn } from '../../../../streams/products/kv/etcd/commands.js'
import { type PutRequest, rangeRequest } from '../../../../streams/products/kv/etcd/messages/kv.js'
import { compare, type Compare, type RequestOp, type TxnRequest } from '../../../../streams/products/kv/etcd/messages/txn.js'
import { bytes, noPut } from '../../../harnesses/etcdCompare/draw.js'

/* What the store is asked for a request of etcd's clients. */

const none = new Uint8Array(0)
const a = { key: key('a'), value: none, prevKv: false }

describe('a put', () => {
  it('has a lease, and leaves out what it does not change', () => {
    const command = (given: Partial<PutRequest>) => commandOfPut({ ...noPut, key: bytes('a'), ...given })
    expect(command({})).toEqual({ _tag: 'Put', ...a })
    expect(command({ value: bytes('1'), lease: 255n, prevKv: true })).toEqual({
      _tag: 'Put',
      key: key('a'),
      value: bytes('1'),
      prevKv: true,
      lease: leaseId('00000000000000ff'),
    })
    expect(command({ ignoreValue: true, ignoreLease: true })).toEqual({ _tag: 'Put', ...a, ignoreValue: true, ignoreLease: true })
  })

  it.each<readonly [string, Partial<PutRequest>]>([
    ['etcdserver: key is not provided', { key: none }],
    ['etcdserver: value is provided', { value: bytes('1'), ignoreValue: true }],
    ['etcdserver: lease is provided', { lease: 1n, ignoreLease: true }],
  ])('is refused: %s', (sentence, given) => {
    expect(() => commandOfPut({ ...noPut, key: bytes('a'), ...given })).toThrow(sentence)
  })
})

const put = (name: string): RequestOp => ({ _tag: 'Put', value: { ...noPut, key: bytes(name) } })
const remove = (name: string, rangeEnd = ''): RequestOp => ({
  _tag: 'DeleteRange',
  value: { key: bytes(name), rangeEnd: bytes(rangeEnd), prevKv: false },
})
const txn = (success: ReadonlyArray<RequestOp>, failure: ReadonlyArray<RequestOp> = []): RequestOp => ({
  _tag: 'Txn',
  value: { compares: [], success, failure },
})
const commandOf = (given: Partial<TxnRequest>, maxOps = 100) => commandOfTxn({ compares: [], success: [], failure: [], ...given }, maxOps)
const comparing = (given: Partial<Compare>) => ({ compares: [{ ...compare.absent, key: bytes('a'), ...given }] })

describe('a comparison', () => {
  it.each<readonly [Partial<Compare>, object]>([
    [{ version: 3 }, { _tag: 'Version', relation: '=', operand: 3 }],
    [
      { target: 1, result: 1, createRevision: 3 },
      { _tag: 'CreateRevision', relation: '>', operand: 3 },
    ],
    [
      { target: 2, result: 2, modRevision: 0 },
      { _tag: 'ModRevision', relation: '<', operand: 0 },
    ],
    [
      { target: 3, result: 3, value: bytes('x') },
      { _tag: 'Value', relation: '!=', operand: bytes('x') },
    ],
    [
      { target: 4, lease: -1n },
      { _tag: 'Lease', relation: '=', operand: 'ffffffffffffffff' },
    ],
  ])('of %j', (given, expected) => {
    expect(commandOf(comparing(given)).compares).toEqual([{ range: single(key('a')), ...expected }])
  })

  it('with a negative number holds for all keys or for none, as no number of a key is negative', () => {
    const [equal, greater, less, unequal] = [0, 1, 2, 3].map((result) => commandOf(comparing({ result, version: -1 })).compares[0])
    expect([less, unequal]).toEqual([equal, greater])
    expect([equal, greater]).toMatchObject(['=', '!='].map((relation) => ({ relation, operand: Number.MAX_SAFE_INTEGER })))
  })
})

describe('a transaction', () => {
  it('has its operations in their order', () => {
    const read = { _tag: 'Range', value: { ...rangeRequest.absent, key: bytes('b') } } as const
    const { success, failure } = commandOf({ success: [put('a'), txn([remove('c')])], failure: [read] })
    const inner = { _tag: 'Txn', compares: [], success: [{ _tag: 'Delete', range: single(key('c')), prevKv: false }], failure: [] }
    expect(success).toEqual([{ _tag: 'Put', ...a }, inner])
    expect(failure).toMatchObject([{ _tag: 'Range', range: single(key('b')) }])
  })

  it.each<readonly [string, Partial<TxnRequest>]>([
    ['key is not provided', comparing({ key: none })],
    ['key is not provided', { failure: [txn([put('')])] }],
    ['key not found', { success: [null] }],
  ])('is refused: %s', (sentence, given) => {
    expect(() => commandOf(given)).toThrow(`etcdserver: ${sentence}`)
  })

  it('has a bound for each list, together with the longest one around it', () => {
    const [one, two] = [[remove('a')], [remove('a'), remove('a')]]
    const { compares } = comparing({})
    for (const given of [{ compares, success: two, failure: two }, { success: [txn(one), remove('b')] }])
      expect(() => commandOf(given, 3)).not.toThrow()
    for (const given of [
      { compares: [...compares, ...compares, ...compares] },
      { success: [...one, ...two] },
      { failure: [...one, ...two] },
      { failure: [txn([], two)] },
    ])
      expect(() => commandOf(given, 2)).toThrow('etcdserver: too many operations in txn request')
  })
})

describe('a transaction writes each key once:', () => {
  it.each([
    [[put('a'), put('b'), remove('c')]],
    [[txn([put('a')], [put('a')])]],
    [[remove('a'), remove('a')]],
    [[remove('a', 'c'), put('c')]],
    [[remove('a', '\0'), put('b')]],
  ])('allowed %#', (operations) => {
    expect(() => commandOf({ success: operations, failure: operations })).not.toThrow()
  })

  it.each([
    [[put('a'), put('a')]],
    [[remove('a'), put('a')]],
    [[remove('a', 'c'), put('b')]],
    [[txn([put('a')]), put('a')]],
    [[txn([], [put('a')]), put('a')]],
    [[txn([put('a')]), txn([], [put('a')])]],
    [[txn([remove('a')]), put('a')]],
    [[txn([], [remove('a')]), put('a')]],
  ])('refused %#', (operations) => {
    for (const given of [{ success: operations }, { failure: operations }])
      expect(() => commandOf(given)).toThrow('etcdserver: duplicate key given in txn request')
  })
})
