import { describe, expect, it } from '@jest/globals'
import { BehaviorSubject } from 'rxjs'
import { z } from 'zod'
import { nextDuty } from '../../../../src/products/store/lead/duties.js'
import { applyEntries } from '../../../../src/products/store/log/apply.js'
import { encodeEntry, type StoreEntry } from '../../../../src/products/store/log/entry.js'
import { emptyReplica } from '../../../../src/products/store/log/replica.js'
import { RootReducer } from '../../../../src/products/store/reduce/rootReducer.js'
import { VirtualScheduler } from '../../../../streams/base/time/heapScheduler.js'
import { slice, table } from '../../../../streams/store.js'
import { codeSkewWarnings } from '../../../../streams/products/store/log/warnings.js'
import { record } from '../../kv/server/cluster.js'

interface Bank {
  total: number
  audit: { count: number } & Pick<Map<string, number>, 'set'>
}

const logOfFormat3: ReadonlyArray<StoreEntry> = [
  { _tag: 'Begin', version: 1, initial: { bank: { total: 0 } }, logFormat: 3, maxStateBytes: 1e6 },
  { _tag: 'Register' },
  { _tag: 'Reduce', session: 2, serial: 1, commands: [{ type: 'bank/paid' }], now: 0 },
]

/**
 * What a leader with this slice does about format 4, and what it says in two minutes, after it has replayed that log.
 */
const upgradedWith = (initial: object, paid: (draft: Bank) => void, log = logOfFormat3) => {
  const rootReducer = new RootReducer({
    bank: slice({ name: 'bank', initial: initial as Bank, reducers: (reducer) => ({ paid: reducer(z.unknown(), paid) }) }),
  })
  const rules = { rootReducer, version: 1, migrations: {}, commandMigrations: {} }
  const msgs = log.map((entry, i) => ({ index: i + 1, term: 1, command: encodeEntry(entry) }))
  const { store } = applyEntries(rules, emptyReplica(rootReducer), msgs)
  const check = { _tag: 'CheckHashes', voters: [], members: [] } as const
  const agreed = { ...store, hashCheck: { index: 9, voters: [], replicas: [] } }
  const known = { version: 1, isRaised: true, logFormat: 7, check, since: 3, isCompacted: false }
  const duty = nextDuty({ ...rules, defaultMaxStateBytes: 1e6, maxCommandBytes: 1e6 }, agreed, known)
  const scheduler = new VirtualScheduler()
  const { values: said } = record(codeSkewWarnings(new BehaviorSubject(store), scheduler))
  scheduler.runUntil(119_000)
  return { next: duty._tag === 'Propose' ? duty.entry._tag : null, said }
}

describe('an upgrade from 0.3.0 with new code', () => {
  it.each([
    ['table', table(), (draft: Bank): void => void draft.audit.set('a', 1)],
    ['field', { count: 0 }, (draft: Bank): void => void draft.audit.count++],
  ])('keeps the former log, and warns, if its commands throw over a new %s', (_, audit, paid) => {
    const warning = expect.stringContaining('bank/paid (entry 3) has thrown, and the state lacks bank/audit')
    expect(upgradedWith({ total: 0, audit }, paid)).toEqual({ next: null, said: [warning, warning] })
  })

  it.each([
    ['no command uses the new table', { total: 0, audit: table() }, (draft: Bank): void => void draft.total++],
    ['a command throws for another reason', { total: 0, audit: table() }, (): void => void BigInt('no funds')],
    ['nothing is new in `initial`', { total: 0 }, (draft: Bank): void => void draft.audit.count++],
  ])('goes on if %s', (_, initial, paid) => {
    expect(upgradedWith(initial, paid)).toEqual({ next: 'Format', said: [] })
  })
})

describe('an upgrade from 0.3.0 with unchanged code goes on', () => {
  const initial = { total: 0, audit: { count: 0 } }
  const logOf = (bank: object, ...payloads: ReadonlyArray<unknown>): ReadonlyArray<StoreEntry> => [
    { _tag: 'Begin', version: 1, initial: { bank }, logFormat: 3, maxStateBytes: 1e6 },
    { _tag: 'Register' },
    { _tag: 'Reduce', session: 2, serial: 1, commands: payloads.map((payload) => ({ type: 'bank/paid', payload })), now: 0 },
  ]
  const closing = (draft: Bank): void => {
    draft.audit.count++
    Reflect.deleteProperty(draft, 'audit')
  }

  it('if nothing shows that the field was deleted, once the operator has followed the warning', () => {
    const log = logOf({ total: 0 }, 1)
    expect(upgradedWith(initial, closing, log).said[0]).toContain('remove it from `initial`')
    expect(upgradedWith({ total: 0 }, closing, log)).toEqual({ next: 'Format', said: [] })
  })

  it.each([
    ['a command has deleted the field', closing, logOf(initial, 1, 2)],
    ['the field was gone before the log, and is a key in the payload', closing, logOf({ total: 0 }, { room: 'audit' })],
    ['that key is deep in the payload', closing, logOf({ total: 0 }, { posts: [{ to: { room: 'audit' } }] })],
    ['the command would throw with the field too', (): void => void BigInt('undefined'), logOfFormat3],
  ])('if %s', (_, paid, log) => {
    expect(upgradedWith(initial, paid, log)).toEqual({ next: 'Format', said: [] })
  })
})
