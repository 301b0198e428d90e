import { describe, expect, it } from '@jest/globals'
import { either } from 'fp-ts'
import { apply } from '../../../src/products/kv/apply.js'
import { anonymous, type KvCommand } from '../../../src/products/kv/command.js'
import { historyId, leaseId, revision } from '../../../src/products/kv/ids.js'
import { key } from '../../../src/products/service/key.js'
import { leaseOf } from '../../../src/products/kv/leases.js'
import { encodeRequest } from '../../../src/products/kv/requestCodec.js'
import { emptyStore, type KvStore } from '../../../src/products/kv/store.js'
import { runDivision } from './divisionModel.js'

const after = (store: KvStore, command: KvCommand) => apply(store, store.appliedIndex + 1, encodeRequest({ caller: anonymous, command }))
const all = (store: KvStore, ...commands: ReadonlyArray<KvCommand>): KvStore => commands.reduce((s, c) => after(s, c).store, store)

const part = { prefix: key('a/'), group: 2 }
const id = leaseId('694d77aa9e38260f')
const put = (k: string): KvCommand => ({ _tag: 'Put', key: key(k), value: Uint8Array.of(1), prevKv: false, lease: id })
const start: KvCommand = { _tag: 'StartDivision', ...part, pieceBytes: 1_024, holdBytes: 1_000 }
const callOff: KvCommand = { _tag: 'CallOffDivision', ...part, reason: 'Asked' }
const begin: KvCommand = { _tag: 'BeginHistory', id: historyId('9f86d081884c7d65'), anew: false }
const copying = all(emptyStore(), begin, { _tag: 'GrantLease', id, ttlMs: 1_000 }, put('a/1'), put('b'), start)
const switching: KvCommand = {
  _tag: 'SwitchDivision',
  ...part,
  position: { nextKey: null, keys: 1, revision: copying.revision, usedAt: 0 },
}

describe('a division in the logs', () => {
  it('keeps its rules while commands are lost, repeated and late', async () => {
    const [wrong, ends]: [string[], string[]] = [[], []]
    for (let seed = 0; seed < 30; seed++) ends.push(await runDivision(seed, (check, why) => wrong.push(`${seed} ${check}: ${why}`)))
    expect([...new Set(wrong)]).toEqual([])
    expect(new Set(ends)).toEqual(new Set(['Switched', 'CalledOff']))
  })

  it('refuses a switch and a start after the call-off, and a call-off after the switch', () => {
    const refused = { _tag: 'PartInUse', prefix: 'a/' }
    expect(after(all(copying, callOff), switching).result).toEqual(refused)
    expect(after(all(copying, callOff), start).result).toEqual(refused)
    expect(after(all(copying, switching), callOff).result).toEqual(refused)
  })

  it('makes a compaction wait for the end of the hold', () => {
    const compacted = all(copying, put('b'), { _tag: 'Compact', revision: revision(copying.revision + 1) })
    expect(compacted.compactRevision).toBe(copying.revision)
    expect(all(compacted, switching).compactRevision).toBe(copying.revision + 1)
    expect(all(compacted, callOff).compactRevision).toBe(copying.revision + 1)
  })

  it('is called off by the write that exceeds the hold', () => {
    const full = all(copying, put('b'), put('b'))
    expect(full.divisions.outgoing?._tag).toBe('Copying')
    expect(all(full, put('b')).divisions).toMatchObject({ outgoing: null, calledOff: [{ group: 2, reason: 'HoldExceeded' }] })
  })

  it('is called off when its log goes on after a loss', () => {
    const recovered = all(copying, { _tag: 'BeginHistory', id: historyId('0000000000000001'), anew: true })
    expect(recovered.divisions).toMatchObject({ outgoing: null, calledOff: [{ group: 2, reason: 'Recovered' }] })
  })

  it('concedes the keys, without events, to a group whose switch it has lost', () => {
    const conceded = all(copying, callOff, { _tag: 'ConcedeKeys', ...part })
    expect(after(conceded, put('a/1')).result).toEqual({ _tag: 'WrongShard', ...part })
    const { store, events } = after(conceded, { _tag: 'DeleteCopy', ...part })
    expect([store.keys.size, store.divisions.outgoing, events]).toEqual([1, null, []])
  })

  it('neither shows nor counts the keys of a lease that it has left behind', () => {
    const switched = all(copying, switching)
    expect(leaseOf(switched, id)).toEqual(either.right({ id, ttlMs: 1_000, keys: ['b'] }))
    expect(after(switched, { _tag: 'RevokeLease', id })).toMatchObject({ result: { deleted: 1 }, events: [{ key: 'b' }] })
  })
})
