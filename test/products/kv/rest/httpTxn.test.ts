import { afterAll, beforeAll, describe, expect, it } from '@jest/globals'
import { readFileSync } from 'node:fs'
import { key } from '../../../../src/products/service/key.js'
import { type Answer, errorOf, httpCluster, type HttpCluster } from './httpCluster.js'

let cluster: HttpCluster
let leader: string
let follower: string
beforeAll(async () => {
  cluster = await httpCluster({ rangeLimit: 2 }, { keepsLeader: true })
  leader = await cluster.leader()
  follower = [...cluster.servers.keys()].find((id) => id !== leader)!
})
afterAll(() => cluster.close())

const send = (body: string | Uint8Array, headers = {}): Promise<Answer> =>
  cluster.ask(follower, { method: 'POST', path: '/v1/txn', body, headers })
const txn = (json: unknown, headers = {}): Promise<Answer> => send(JSON.stringify(json), headers)
const json = ({ text }: Answer): unknown => JSON.parse(text)
const put = (name: string, text = name) => ({ type: 'put', key: name, text })
const succeeded = async (...conditions: ReadonlyArray<object>): Promise<boolean> =>
  (json(await txn({ if: conditions })) as { succeeded: boolean }).succeeded

describe('POST /v1/txn', () => {
  it('does one thing or the other', async () => {
    const take = { if: [{ key: 'lock', exists: false }], then: [put('lock', 'mine')], else: [{ type: 'get', key: 'lock' }] }
    const first = json(await txn(take)) as { revision: number }
    expect(first).toEqual({ succeeded: true, revision: first.revision, answers: [{ revision: first.revision }] })
    const { revision } = first
    const kv = { key: 'lock', value: 'bWluZQ==', createRevision: revision, modRevision: revision, version: 1 }
    expect(json(await txn(take))).toEqual({ succeeded: false, revision, answers: [{ revision, kv }] })
  })

  it('answers each operation, in order', async () => {
    const lease = '694d77aa9e38260f'
    await cluster.ask(leader, { method: 'PUT', path: `/v1/leases/${lease}?ttlMs=60000` })
    const done = await txn({
      then: [
        { type: 'put', key: 'o/ü', value: 'AP8=', lease },
        { type: 'append', key: 'o/ü', text: 'ü' },
        { type: 'put', keyBase64: 'by//', value: '' },
        put('o/a'),
        { type: 'get', key: 'o/ü' },
        { type: 'get', key: 'none' },
        { type: 'range', prefix: 'o/' },
        { type: 'range', prefix: 'o/', limit: 1 },
        { type: 'delete', key: 'o/a' },
        { type: 'deleteRange', prefix: 'o/' },
        { type: 'get', key: 'o/a', revision: 1 },
      ],
    })
    const { revision, answers } = json(done) as { revision: number; answers: ReadonlyArray<unknown> }
    const about = { createRevision: revision, modRevision: revision }
    const a = { key: 'o/a', value: 'by9h', ...about, version: 1 }
    const u = { key: 'o/ü', value: 'AP/DvA==', ...about, version: 2, lease }
    expect(answers).toEqual([
      { revision },
      { revision },
      { revision },
      { revision },
      { revision, kv: u },
      { revision, kv: null },
      { revision, kvs: [a, u], more: true },
      { revision, kvs: [a], more: true },
      { revision, deleted: 1 },
      { revision, deleted: 2 },
      { revision, kv: null },
    ])
  })

  it('compares each field of a key', async () => {
    await txn({ then: [put('c', 'm')] })
    const { kvs } = json(await cluster.ask(leader, { path: '/v1/kv?prefix=c' })) as { kvs: ReadonlyArray<{ modRevision: number }> }
    const { modRevision } = kvs[0]!
    const holds = [
      { exists: true },
      { text: 'm' },
      { value: 'bQ==' },
      { text: 'a', relation: '>' },
      { version: 1 },
      { version: 2, relation: '!=' },
      { modRevision },
      { createRevision: modRevision + 1, relation: '<' },
      { lease: '0000000000000000' },
    ]
    const fails = [
      { exists: false },
      { text: 'n' },
      { version: 1, relation: '>' },
      { modRevision: 1 },
      { createRevision: 1 },
      { lease: '694d77aa9e38260f' },
    ]
    for (const field of holds) expect({ field, holds: await succeeded({ key: 'c', ...field }) }).toEqual({ field, holds: true })
    for (const field of fails) expect({ field, holds: await succeeded({ key: 'c', ...field }) }).toEqual({ field, holds: false })
    expect(await succeeded({ key: 'c', exists: true }, { keyBase64: 'Yw==', exists: false })).toBe(false)
  })

  it('takes the example of docs/kv/http.md, which shows each type of operation with its fields', async () => {
    const page = readFileSync(new URL('../../../../docs/kv/http.md', import.meta.url), 'utf8')
    const example = /v1\/txn --data '([^']+)'/.exec(page)![1]!
    await cluster.ask(leader, { method: 'DELETE', path: '/v1/kv/lock' })
    expect(json(await send(example))).toMatchObject({ succeeded: true, answers: [{}] })
    expect(json(await send(example))).toMatchObject({ succeeded: false, answers: [{ kv: { value: 'bWluZQ==' } }] })
    const { message } = errorOf(await txn({ then: [{}] }))
    const types = /its type is (.*)\.$/.exec(message)![1]!.split(', ')
    const shown = [...page.matchAll(/^\| `(\w+)` \| `(?:key|prefix)`(?! \(default\))/gm)].map(([, type]) => type)
    expect(shown.sort()).toEqual(types.sort())
  })

  it('is done once under one idempotency-key', async () => {
    const append = { then: [{ type: 'append', key: 'once', text: 'x' }] }
    const answers = [await txn(append, { 'idempotency-key': 'order-8' }), await txn(append, { 'idempotency-key': 'order-8' })]
    expect(answers[1]!.text).toBe(answers[0]!.text)
    expect((await cluster.ask(leader, { path: '/v1/kv/once' })).text).toBe('x')
  })

  it('sends long values in slices', async () => {
    const value = 'x'.repeat(900_000)
    const done = await txn({ then: [put('long', value), { type: 'get', key: 'long' }, { type: 'delete', key: 'long' }] })
    expect(done.headers['transfer-encoding']).toBe('chunked')
    expect(json(done)).toMatchObject({ answers: [{}, { kv: { value: Buffer.from(value).toString('base64') } }, { deleted: 1 }] })
  })

  it.each<[string, unknown, RegExp]>([
    ['a list', [], /^A transaction has only the lists/],
    ['a misspelt list', { If: [{ key: 'a', exists: true }], then: [put('wrong')] }, /^A transaction has only the lists/],
    ['a list that is none', { then: put('wrong') }, /^A transaction has only the lists/],
    ['no type', { then: [put('wrong'), { key: 'a' }] }, /^then\[1\] is not an operation: its type is put, append, /],
    ['an unknown type', { else: [{ type: 'constructor', key: 'a' }] }, /^else\[0\] is not an operation/],
    ['no key', { then: [{ type: 'get' }] }, /^then\[0\] is not a valid get: besides type, its fields are key and perhaps revision\.$/],
    ['two keys', { then: [{ type: 'get', key: 'a', keyBase64: 'YQ==' }] }, /^then\[0\] is not a valid get/],
    ['half a surrogate pair as key', { then: [{ type: 'delete', key: '\ud800' }] }, /^then\[0\] is not a valid delete/],
    ['no value', { then: [{ type: 'put', key: 'wrong' }] }, /^then\[0\] is not a valid put/],
    ['two values', { then: [{ ...put('wrong'), value: 'YQ==' }] }, /^then\[0\] is not a valid put/],
    ['a value that is not base64', { then: [{ type: 'put', key: 'wrong', value: 'hello' }] }, /^then\[0\] is not a valid put/],
    ['a misspelt field', { then: [{ ...put('wrong'), leese: '694d77aa9e38260f' }] }, /^then\[0\] is not a valid put/],
    ['a lease that is none', { then: [{ ...put('wrong'), lease: 'mine' }] }, /^then\[0\] is not a valid put/],
    ['a limit of 0', { then: [{ type: 'range', prefix: '', limit: 0 }] }, /^then\[0\] is not a valid range/],
    ['half a limit', { then: [{ type: 'range', prefix: '', limit: 0.5 }] }, /^then\[0\] is not a valid range/],
    ['no prefix', { then: [{ type: 'deleteRange', key: 'a' }] }, /^then\[0\] is not a valid deleteRange/],
    [
      'a condition on nothing',
      { if: [{ key: 'a' }], then: [put('wrong')] },
      /^if\[0\] is not a condition: its fields are key, one of exists, /,
    ],
    ['a condition on two fields', { if: [{ key: 'a', version: 1, exists: true }] }, /^if\[0\] is not a condition/],
    ['a condition on two values', { if: [{ key: 'a', text: 'a', value: 'YQ==', version: 0 }] }, /^if\[0\] is not a condition/],
    ['an unknown relation', { if: [{ key: 'a', version: 1, relation: '==' }] }, /^if\[0\] is not a condition/],
    ['a relation of existence', { if: [{ key: 'a', exists: true, relation: '!=' }] }, /^if\[0\] is not a condition/],
    ['null', { if: [null] }, /^if\[0\] is not a condition/],
  ])('refuses %s, and does nothing', async (_, wrong, message) => {
    const answer = await txn(wrong)
    expect([answer.status, errorOf(answer).tag]).toEqual([400, 'BadRequest'])
    expect(errorOf(answer).message).toMatch(message)
    expect(errorOf(answer).message).toMatch(/\.$/)
    expect(cluster.servers.get(leader)!.store().keys.get(key('wrong'))).toBeUndefined()
  })

  it.each([
    ['no body', ''],
    ['no JSON', '{ if: [] }'],
    ['other bytes than UTF-8', Buffer.from('{"then":[{"type":"delete","key":"\u00fc"}]}', 'latin1')],
  ])('refuses %s', async (_, body) => {
    const answer = await send(body)
    expect([answer.status, errorOf(answer).message]).toEqual([400, expect.stringContaining('The transaction is not JSON in UTF-8')])
  })

  it('has the limits of the store, and does all or nothing', async () => {
    const many = await txn({ then: Array.from({ length: 129 }, () => put('many')) })
    const empty = await txn({ then: [put('many'), put('')] })
    expect([many, empty].map((answer) => [answer.status, errorOf(answer).tag])).toEqual([
      [413, 'TxnTooLarge'],
      [400, 'KeyEmpty'],
    ])
    expect((await cluster.ask(leader, { path: '/v1/kv/many' })).status).toBe(404)
  })
})
