import { describe, expect, it } from '@jest/globals'
import { readFileSync } from 'node:fs'
import * as fc from 'fast-check'
import { either } from 'fp-ts'
import type { Txn, TxnOp } from '../../../../src/products/kv/command.js'
import type { Compare, Relation } from '../../../../src/products/kv/compare.js'
import { leaseId, revision } from '../../../../src/products/kv/ids.js'
import { type Key, keyOfBytes, single, withPrefix } from '../../../../src/products/service/key.js'
import type { Selection } from '../../../../src/products/kv/selection.js'
import type { Asking } from '../../../../streams/products/kv/client/asking.js'
import { txnOf } from '../../../../streams/products/kv/client/txn.js'
import {
  ClientError,
  type KvCondition,
  type KvItem,
  type KvOperation,
  type KvTxn,
  type KvWritten,
  op,
  when,
} from '../../../../streams/kv.js'
import { bytes, text, virtualCluster } from '../server/cluster.js'
import { claim } from './txnExample.js'

/** A client of a cluster in virtual time. `done` lets time pass until a promise has settled. */
const ready = (seed = 1) => {
  const cluster = virtualCluster(seed)
  cluster.run(1_000)
  const done = async <T>(promise: Promise<T>): Promise<T> => {
    cluster.run(100)
    return promise
  }
  return { cluster, client: cluster.client(), done }
}

const keyOf = (name: string): Key => keyOfBytes(bytes(name))

/** A condition or an operation as the builder makes it, and as it is written by hand. */
type Twin<Built, Written> = readonly [Built, Written]

const name = fc.string({ unit: 'grapheme', maxLength: 5 })
const n = fc.nat(9)
const relation = fc.constantFrom<Relation>('=', '!=', '<', '>')
const lease = fc.constantFrom('694d77aa9e38260f', '0000000000000000')

const condition: fc.Arbitrary<Twin<KvCondition, Compare>> = fc.oneof(
  name.map((key) => [when.exists(key), { _tag: 'Version', range: single(keyOf(key)), relation: '>', operand: 0 }] as const),
  name.map((key) => [when.missing(key), { _tag: 'Version', range: single(keyOf(key)), relation: '=', operand: 0 }] as const),
  fc
    .tuple(fc.constantFrom('version', 'modRevision', 'createRevision'), name, relation, n)
    .map(([field, key, relation, operand]): Twin<KvCondition, Compare> => {
      const _tag = ({ version: 'Version', modRevision: 'ModRevision', createRevision: 'CreateRevision' } as const)[field]
      return [when[field](key, relation, operand), { _tag, range: single(keyOf(key)), relation, operand }]
    }),
  fc
    .tuple(name, relation, name)
    .map(
      ([key, relation, value]) =>
        [when.value(key, relation, value), { _tag: 'Value', range: single(keyOf(key)), relation, operand: bytes(value) }] as const,
    ),
  fc
    .tuple(name, relation, lease)
    .map(
      ([key, relation, id]) =>
        [when.lease(key, relation, id), { _tag: 'Lease', range: single(keyOf(key)), relation, operand: leaseId(id) }] as const,
    ),
)

const operation: fc.Arbitrary<Twin<KvOperation<unknown>, TxnOp>> = fc.oneof(
  fc
    .tuple(name, name)
    .map(([key, value]) => [op.put(key, value), { _tag: 'Put', key: keyOf(key), value: bytes(value), prevKv: false }] as const),
  fc
    .tuple(name, lease)
    .map(
      ([key, id]) =>
        [op.put(key, '', { lease: id }), { _tag: 'Put', key: keyOf(key), value: bytes(''), prevKv: false, lease: leaseId(id) }] as const,
    ),
  fc
    .tuple(name, name)
    .map(([key, value]) => [op.append(key, value), { _tag: 'Append', key: keyOf(key), value: bytes(value), prevKv: false }] as const),
  name.map((key) => [op.delete(key), { _tag: 'Delete', range: single(keyOf(key)), prevKv: false }] as const),
  name.map((prefix) => [op.deleteRange(prefix), { _tag: 'Delete', range: withPrefix(keyOf(prefix)), prevKv: false }] as const),
  name.map((key) => [op.get(key), { _tag: 'Get', key: keyOf(key), revision: null }] as const),
  fc.tuple(name, n).map(([key, at]) => [op.get(key, { revision: at }), { _tag: 'Get', key: keyOf(key), revision: revision(at) }] as const),
  fc
    .tuple(name, fc.option(fc.integer({ min: 1, max: 9 })))
    .map(
      ([prefix, limit]) =>
        [
          op.range(prefix, limit === null ? {} : { limit }),
          { _tag: 'Range', range: withPrefix(keyOf(prefix)), limit, revision: null, keysOnly: false, count: false },
        ] as const,
    ),
  fc.tuple(name, n).map(([prefix, at]) => {
    const select: Selection = {
      sortBy: 'version',
      descending: false,
      minModRevision: revision(at),
      maxModRevision: null,
      minCreateRevision: null,
      maxCreateRevision: null,
    }
    return [
      op.range(prefix, { sortBy: 'version', minModRevision: at, keysOnly: true }),
      { _tag: 'Range', range: withPrefix(keyOf(prefix)), limit: null, revision: null, keysOnly: true, count: false, select },
    ] as const
  }),
)

const built = <Built>(twins: ReadonlyArray<Twin<Built, unknown>>) => twins.map(([one]) => one)
const written = <Written>(twins: ReadonlyArray<Twin<unknown, Written>>) => twins.map(([, one]) => one)

it('a transaction is the command that one would write by hand', async () => {
  await fc.assert(
    fc.property(fc.array(condition), fc.array(operation), fc.array(operation), (conditions, success, failure) => {
      let sent: unknown
      const ask = (({ command }) => {
        sent = command
        return new Promise(() => undefined)
      }) as Asking['ask']
      void txnOf(ask)
        .if(...built(conditions))
        .then(...built(success))
        .else(...built(failure))
        .commit()
      const command: Txn = { _tag: 'Txn', compares: written(conditions), success: written(success), failure: written(failure) }
      expect(sent).toEqual(either.right(command))
    }),
  )
})

describe('a transaction of a client', () => {
  it('does one thing or the other, and its answers have the types of its operations', async () => {
    const { client, done } = ready()
    const take = (by: string): KvTxn<[KvWritten], [KvItem | null]> =>
      client.txn().if(when.missing('lock')).then(op.put('lock', by)).else(op.get('lock'))
    const first = await done(take('ada').commit())
    const second = await done(take('bob').commit())
    expect(first).toEqual({ succeeded: true, revision: 2, answers: [{ revision: 2 }] })
    expect(second).toMatchObject({ succeeded: false, revision: 2, answers: [{ key: 'lock', modRevision: 2 }] })
    expect(second.succeeded ? null : text(second.answers[0]!.value)).toBe('ada')
  })

  it('answers each operation like the method with its name; all writes get one revision', async () => {
    const { client, done } = ready()
    await done(client.put('a', '1'))
    const { answers, revision } = await done(
      client
        .txn()
        .then(op.append('a', '2'), op.put('b/1', ''), op.put('b/2', ''))
        .then(op.get('a'), op.get('z'), op.range('b/', { limit: 1 }), op.deleteRange('b/'), op.delete('b/1'))
        .commit(),
    )
    const a = { key: 'a', value: bytes('12'), createRevision: 2, modRevision: 3, version: 2 }
    const b = { key: 'b/1', value: bytes(''), createRevision: 3, modRevision: 3, version: 1 }
    expect(revision).toBe(3)
    expect(answers).toEqual([
      { revision: 3 },
      { revision: 3 },
      { revision: 3 },
      a,
      null,
      { revision: 3, items: [b], more: true },
      { revision: 3, deleted: 2 },
      { revision: 3, deleted: 0 },
    ])
  })

  it('is a new one after each step, so a common beginning can be used twice', async () => {
    const { client, done } = ready()
    const begun = client.txn().then(op.put('a', ''))
    await done(begun.then(op.put('b', '')).commit())
    expect((await done(begun.commit())).answers).toHaveLength(1)
  })

  it('that is awaited without commit does not compile, and fails', async () => {
    const { client } = ready()
    const txn = client.txn().then(op.put('a', ''))
    // @ts-expect-error: it is not a promise
    const forgotten = async (): Promise<unknown> => void (await txn) // oxlint-disable-line typescript/await-thenable
    await expect(forgotten()).rejects.toMatchObject({ name: 'InvalidOption', option: 'then', message: expect.stringContaining('commit()') })
  })

  it.each<[string, (txn: KvTxn) => KvTxn<ReadonlyArray<unknown>, ReadonlyArray<unknown>>]>([
    ['a condition with half a surrogate pair', (txn) => txn.if(when.exists('\ud800'))],
    ['a condition on a lease that is none', (txn) => txn.if(when.lease('a', '=', 'mine'))],
    ['an operation with half a surrogate pair', (txn) => txn.then(op.range('\ud800'))],
    ['an operation with a lease that is none', (txn) => txn.else(op.put('a', '', { lease: 'mine' }))],
  ])('is not sent with %s', async (_, write) => {
    // No time passes: only a refusal before sending can settle this.
    const committed = write(ready().client.txn()).commit()
    await expect(committed).rejects.toBeInstanceOf(ClientError)
    await expect(committed).rejects.toMatchObject({ reason: { refusal: { _tag: 'Malformed' } } })
  })

  it.each<[string, () => unknown]>([
    ['relation', () => when.value('a', '==' as '=', 'x')],
    ['version', () => when.version('a', '=', -1)],
    ['modRevision', () => when.modRevision('a', '=', 0.5)],
    ['createRevision', () => when.createRevision('a', '=', Number.NaN)],
    ['limit', () => op.range('a', { limit: 0 })],
    [
      'if',
      () =>
        ready()
          .client.txn()
          .if(op.get('a') as never),
    ],
    [
      'else',
      () =>
        ready()
          .client.txn()
          .else(when.exists('a') as never),
    ],
  ])('throws InvalidOption for a wrong %s', (option, make) => {
    expect(make).toThrow(expect.objectContaining({ name: 'InvalidOption', option }))
  })

  it('takes the options of a call', async () => {
    await expect(ready().client.txn().commit({ timeoutMs: 0 })).rejects.toMatchObject({ name: 'InvalidOption', option: 'timeoutMs' })
  })

  it('does nothing if the store refuses one of its operations', async () => {
    const { client, done } = ready()
    const refused = client.txn().then(op.put('a', ''), op.put('', '')).commit()
    await expect(done(refused)).rejects.toMatchObject({ reason: { refusal: { _tag: 'KeyEmpty' } } })
    expect(await done(client.get('a'))).toBeNull()
  })
})

describe('the example on the page on the client', () => {
  it('is test/products/kv/client/txnExample.ts', () => {
    const read = (path: string): string => readFileSync(new URL(`../../../../${path}`, import.meta.url), 'utf8')
    expect(read('docs/kv/client.md')).toContain(
      `\`\`\`ts\n${read('test/products/kv/client/txnExample.ts').replace('export const', 'const')}\`\`\``,
    )
  })

  it('lets one worker have a task', async () => {
    const { client, done } = ready()
    const claims = [claim(client, 'paint', 'ada'), claim(client, 'paint', 'bob')]
    expect(await done(Promise.all(claims))).toEqual(['ada', 'ada'])
    expect((await done(client.range('log/'))).items.map(({ key }) => key)).toEqual(['log/ada'])
  })
})

describe('deleteIf', () => {
  it('deletes a key that still stands at the revision, and otherwise answers the present item', async () => {
    const { client, done } = ready()
    const old = await done(client.put('a', '1'))
    const { revision } = await done(client.put('a', '2'))
    expect(await done(client.deleteIf('a', old))).toMatchObject({ _tag: 'Conflict', item: { key: 'a', modRevision: revision } })
    expect(await done(client.deleteIf('a', { revision }))).toEqual({ _tag: 'Deleted', revision: revision + 1 })
    expect(await done(client.deleteIf('a', { revision }))).toEqual({ _tag: 'Conflict', item: null })
  })

  it('refuses revision 0, at which no key stands', async () => {
    await expect(ready().client.deleteIf('a', { revision: 0 })).rejects.toMatchObject({ name: 'InvalidOption', option: 'revision' })
  })
})

it('deleteRange deletes the keys with a prefix at one revision', async () => {
  const { client, done } = ready()
  for (const key of ['a', 'b/1', 'b/2', 'c']) await done(client.put(key, ''))
  expect(await done(client.deleteRange('b/'))).toEqual({ revision: 6, deleted: 2 })
  expect((await done(client.range(''))).items.map(({ key }) => key)).toEqual(['a', 'c'])
})
