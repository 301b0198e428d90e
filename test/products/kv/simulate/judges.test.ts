import { describe, expect, it } from '@jest/globals'
import { from, NEVER, of } from 'rxjs'
import { anonymous, type KvCommand } from '../../../../src/products/kv/command.js'
import { leaseId, revision } from '../../../../src/products/kv/ids.js'
import { type Key, key, single, withPrefix } from '../../../../src/products/service/key.js'
import type { KeyValue } from '../../../../src/products/kv/keyValue.js'
import { encodeRequest } from '../../../../src/products/kv/requestCodec.js'
import type { KvAnswer } from '../../../../src/products/kv/result.js'
import type { Delivery } from '../../../../streams/products/kv/transport.js'
import { utf8 } from '../../../../streams/wire/codec.js'
import { Judge } from '../../../../streams/products/kv/simulate/judge.js'
import { LeaseJudge } from '../../../../streams/products/kv/simulate/leaseJudge.js'
import type { ServiceOperation } from '../../../../streams/products/kv/simulate/operation.js'
import { pairModel, type PairInput, type PairOutput } from '../../../../streams/products/kv/simulate/pairModel.js'
import { Truth } from '../../../../streams/products/kv/simulate/truth.js'

/* A correct service gives its judges nothing to find. So each of them meets its mistakes here. */

const [a, b, c] = ['a/1', 'b/1', 'a/2'].map(key) as [Key, Key, Key]
const bytesOf = (command: KvCommand): Uint8Array => encodeRequest({ caller: anonymous, command })
const put = (of: Key, text: string) => ({ _tag: 'Put', key: of, value: utf8.encode(text), prevKv: false }) as const
const remove = (of: Key) => ({ _tag: 'Delete', range: single(of), prevKv: false }) as const

/** The log writes `a` at revision 2, `b` at 3, `a` again at 4, and deletes `b` at 5. */
const written = (): Truth => {
  const truth = new Truth()
  const log = [put(a, '1;'), put(b, '2;'), put(a, '1;3;'), remove(b)]
  log.forEach((command, i) => truth.apply(i + 1, bytesOf(command)))
  return truth
}
const version = (of: Key, text: string, at: number, nth = 1): KeyValue => ({
  key: of,
  value: utf8.encode(text),
  createRevision: revision(2),
  modRevision: revision(at),
  version: nth,
})

describe('the truth about the store', () => {
  it('remembers each revision and each version', () => {
    const truth = written()
    expect(truth.revision).toBe(5)
    expect([2, 3, 4, 5, 6].map((at) => truth.versionAt(a, at)?.modRevision)).toEqual([2, 2, 4, 4, 4])
    expect([2, 3, 4, 5].map((at) => truth.versionAt(b, at)?.modRevision)).toEqual([undefined, 3, 3, undefined])
    expect([2, 5, 6].map((at) => truth.changesAt(at).map(({ _tag, key }) => `${_tag} ${key}`))).toEqual([['Put a/1'], ['Delete b/1'], []])
    expect(truth.present('a/').map(({ key }) => key)).toEqual([a])
    expect(truth.versionsOf(b)).toHaveLength(2)
    expect(truth.versionsOf(c)).toEqual([])
    expect(truth.twice).toBeNull()
  })

  it('notices a write that took effect twice, by its token', () => {
    const truth = written()
    truth.apply(5, bytesOf(put(c, '0;3;')))
    expect(truth.twice).toBe('revision 6 writes 3; to a/2, as revision 4 did')
  })

  it('reports which command ended a lease', () => {
    const ended: Uint8Array[] = []
    const truth = new Truth((command) => ended.push(command))
    const id = leaseId('00000000000000aa')
    const revoke = bytesOf({ _tag: 'RevokeLease', id })
    truth.apply(1, bytesOf({ _tag: 'GrantLease', id, ttlMs: 100 }))
    expect([truth.leases, ended]).toEqual([1, []])
    truth.apply(2, revoke)
    truth.apply(3, revoke)
    expect([truth.leases, ended]).toEqual([0, [revoke]])
  })
})

describe('the judge of answers', () => {
  const see = (command: KvCommand, answer: KvAnswer, { token = null, of = a }: { token?: string | null; of?: Key } = {}) => {
    const operation: ServiceOperation = { command, key: of, input: { _tag: 'Get' }, token }
    return new Judge(written()).see(operation, answer, 10, 20)
  }
  const get: KvCommand = { _tag: 'Get', key: a, revision: null }
  const got = (kv: KeyValue | null, at = 5): KvAnswer => ({ _tag: 'Got', revision: revision(at), kv })
  const wrote = (at: number): KvAnswer => ({ _tag: 'Written', revision: revision(at), prevKv: null })

  it('believes what the log says, about any revision', () => {
    expect(see(get, got(version(a, '1;3;', 4, 2)))).toBeNull()
    expect(see(get, got(version(a, '1;', 2), 3))).toBeNull()
    expect(see(get, got(null), { of: b })).toBeNull()
    expect(see(put(a, '1;3;'), wrote(4), { token: '3;' })).toBeNull()
  })

  const wrong = 'it says that a/1 is'
  it.each<[what: string, command: KvCommand, answer: KvAnswer, message: string]>([
    ['a revision that is not there yet', get, got(version(a, '1;3;', 4, 2), 6), 'the log makes only 5'],
    ['an old value', get, got(version(a, '1;', 2)), `${wrong} 1;, and the log says 1;3;`],
    ['another value', get, got(version(a, '7;', 4, 2)), `${wrong} 7;, and the log says 1;3;`],
    ['another number of versions', get, got(version(a, '1;3;', 4, 3)), `${wrong} 1;3;, and the log says 1;3;`],
    ['no value', get, got(null), `${wrong} null, and the log says 1;3;`],
    ['another write', put(a, '9;'), wrote(4), 'the log writes 1;3; to a/1 there, and not 9;'],
    ['a write at another revision', put(a, '3;'), wrote(5), 'the log writes 1;3; to a/1 there'],
    [
      'a range with an old value',
      { _tag: 'Range', range: withPrefix(key('a/')), revision: null, limit: null, keysOnly: false, count: false },
      { _tag: 'Ranged', revision: revision(5), kvs: [version(a, '1;3;', 4, 2), version(b, '2;', 3)], more: false, count: null },
      'it says that b/1 is 2;, and the log says null',
    ],
    [
      'an answer to a transaction that there was not',
      get,
      { _tag: 'TxnDone', revision: revision(5), succeeded: false, answers: [] },
      'that is not an answer to this command',
    ],
  ])('finds %s', (_, command, answer, message) => {
    expect(see(command, answer, { token: command._tag === 'Put' ? utf8.decode(command.value) : null })).toContain(message)
  })

  it('finds an answer that is older than what any client knew before the call', () => {
    const judge = new Judge(written())
    const read: ServiceOperation = { command: get, key: a, input: { _tag: 'Get' }, token: null }
    const write: ServiceOperation = { command: put(a, '3;'), key: a, input: { _tag: 'Put', value: '3;' }, token: '3;' }
    expect(judge.see(read, got(version(a, '1;3;', 4, 2), 4), 10, 20)).toBeNull()
    expect(judge.see(read, got(version(a, '1;', 2), 3), 20, 30)).toBeNull() // it began before the other had ended
    expect(judge.see(read, got(version(a, '1;', 2), 3), 21, 30)).toContain('a client had heard of revision 4 before the call')
    expect(judge.see(read, got(version(a, '1;3;', 4, 2), 4), 21, 30)).toBeNull()
    expect(judge.see(write, wrote(4), 21, 30)).toContain('a client had heard of revision 4') // a write makes a new one
  })

  it('checks each part of a transaction at its revision', () => {
    const truth = new Truth()
    const txn = {
      _tag: 'Txn',
      compares: [],
      success: [put(a, '1;'), remove(b)],
      failure: [a, b].map((of) => ({ _tag: 'Get', key: of, revision: null }) as const),
    } as const
    truth.apply(1, bytesOf(put(b, '0;')))
    truth.apply(2, bytesOf(txn))
    const said = (succeeded: boolean, answers: ReadonlyArray<KvAnswer>, at = 3) =>
      new Judge(truth).see(
        { command: txn, key: a, input: { _tag: 'Get' }, token: '1;' },
        { _tag: 'TxnDone', revision: revision(at), succeeded, answers },
        0,
        1,
      )
    expect(said(true, [])).toBeNull()
    expect(said(true, [], 2)).toContain('the log writes null to a/1 there, and not 1;')
    expect(said(false, [got(version(a, '1;', 3)), got(null)])).toBeNull()
    expect(said(false, [got(version(a, '1;', 3)), got(version(b, '0;', 2))])).toContain('it says that b/1 is 0;, and the log says null')
  })
})

describe('the judge of leases', () => {
  const id = leaseId('00000000000000aa')
  const judged = () => {
    let clocks = [0, 0]
    let reply: Delivery = { _tag: 'Lost', message: '' }
    const judge = new LeaseJudge(() => clocks)
    const transport = judge.hears({ send: () => of(reply), watch: () => NEVER })
    return {
      judge,
      /** At this time of the two clocks, a client asks, and gets the time to live, or nothing. */
      asks: (at: readonly [number, number], _tag: 'GrantLease' | 'RenewLease' | 'RevokeLease', ttlMs: number | null) => {
        clocks = [...at]
        const answerTag = _tag === 'GrantLease' ? 'LeaseGranted' : 'LeaseRenewed'
        reply =
          ttlMs === null
            ? { _tag: 'Lost', message: '' }
            : { _tag: 'Answered', replies: [{ _tag: answerTag, revision: revision(1), id, ttlMs }] }
        const command: KvCommand = _tag === 'GrantLease' ? { _tag, id, ttlMs: 100 } : { _tag, id }
        from(transport.send('n1', [bytesOf(command)])).subscribe()
      },
      ends: (at: readonly [number, number]) => {
        clocks = [...at]
        judge.ends(bytesOf({ _tag: 'RevokeLease', id }))
        return judge.early
      },
    }
  }
  const early = (lived: number) => `lease ${id} ended ${lived} ms after a request that gave it 100 ms, by the fastest clock`

  it('lets a lease end when its time has passed on one clock', () => {
    const { asks, ends } = judged()
    asks([0, 0], 'GrantLease', 100)
    expect(ends([100, 20])).toBeNull()
  })

  it('finds a lease that ended before', () => {
    const { asks, ends } = judged()
    asks([0, 0], 'GrantLease', 100)
    expect(ends([99, 20])).toBe(early(99))
  })

  it('counts from the last request whose answer came', () => {
    const renewed = judged()
    renewed.asks([0, 0], 'GrantLease', 100)
    renewed.asks([50, 50], 'RenewLease', 100)
    renewed.asks([90, 90], 'RenewLease', null)
    expect(renewed.ends([149, 149])).toBe(early(99))
    const kept = judged()
    kept.asks([0, 0], 'GrantLease', 100)
    kept.asks([50, 50], 'RenewLease', null)
    expect(kept.ends([100, 100])).toBeNull()
  })

  it('does not mind a lease that its client gave up, or that no client heard of', () => {
    const revoked = judged()
    revoked.asks([0, 0], 'GrantLease', 100)
    revoked.asks([10, 10], 'RevokeLease', null)
    expect(revoked.ends([11, 11])).toBeNull()
    const unknown = judged()
    unknown.asks([0, 0], 'GrantLease', null)
    expect(unknown.ends([1, 1])).toBeNull()
  })

  it('a grant that is tried again counts from its first request', () => {
    const { asks, ends } = judged()
    asks([0, 0], 'GrantLease', null)
    asks([60, 60], 'GrantLease', 100)
    expect(ends([100, 100])).toBeNull()
  })
})

describe('the model of two keys', () => {
  const txn = (expected: [string | null, string | null], values: [string | null, string | null]): PairInput => ({
    _tag: 'Txn',
    expected,
    values,
  })
  const one = (side: 0 | 1, value: string): PairInput => ({ _tag: 'One', side, input: { _tag: 'Put', value } })
  const { step, print, partition, explains, onlyReads } = pairModel

  it('a transaction writes both keys or none', () => {
    const writes = txn(['x', null], ['1', '2'])
    expect([true, undefined].map((output) => step(['x', null], writes, output))).toEqual([[['1', '2']], [['1', '2']]])
    expect(step(['x', null], writes, ['x', null])).toEqual([])
    expect(step(['x', 'y'], writes, true)).toEqual([])
    expect([['x', 'y'] as const, undefined].map((output) => step(['x', 'y'], writes, output))).toEqual([[['x', 'y']], [['x', 'y']]])
    for (const other of [
      ['x', null],
      ['z', 'y'],
    ] as const)
      expect(step(['x', 'y'], writes, other)).toEqual([])
    expect([step(['x', 'y'], one(0, '3'), null), step(['x', 'y'], one(1, '3'), null)]).toEqual([[['3', 'y']], [['x', '3']]])
  })

  it('knows what writes nothing, and which keys belong together', () => {
    expect([onlyReads!(txn(['x', null], ['1', '2']), ['x', 'y']), onlyReads!(txn(['x', null], ['1', '2']), true)]).toEqual([true, false])
    expect([onlyReads!(one(0, '1'), null), onlyReads!({ _tag: 'One', side: 0, input: { _tag: 'Get' } }, '1')]).toEqual([false, true])
    const put = { client: 1, call: 0, return: 1, input: one(0, '1'), output: null }
    expect([partition!({ ...put, key: 'a/1' }), partition!({ ...put, key: 'b/1' }), partition!({ ...put, key: 'a/2' })]).toEqual([
      '1',
      '1',
      '2',
    ])
  })

  it('prints an operation as a line', () => {
    expect(print(txn(['x', null], ['1', '2']), undefined)).toBe('txn ["x",null] to ["1","2"]')
    expect(print(txn(['x', null], ['1', '2']), true)).toBe('txn ["x",null] to ["1","2"] → true')
    expect(print(one(1, '3'), null)).toBe('key 1: put "3"')
  })

  it('knows which write a reader may have seen: one of the same key', () => {
    const done = (input: PairInput, output: PairOutput) => ({ client: 1, key: 'a/1', call: 0, return: 1, input, output })
    const reads = (side: 0 | 1, value: string) => done({ _tag: 'One', side, input: { _tag: 'Get' } }, value)
    const both = done(txn([null, null], ['1', '2']), true)
    expect([reads(0, '1'), reads(1, '2'), reads(1, '1'), reads(0, '2')].map((reader) => explains!(both, reader))).toEqual([
      true,
      true,
      false,
      false,
    ])
    expect([0, 1].map((side) => explains!(done(one(side as 0 | 1, '1'), null), reads(0, '1')))).toEqual([true, false])
    expect(explains!(done(one(1, 'y'), null), done(txn([null, null], ['1', '2']), [null, 'y']))).toBe(true)
    expect(explains!(done(txn([null, null], ['1', null]), true), reads(1, ''))).toBe(false)
  })
})
