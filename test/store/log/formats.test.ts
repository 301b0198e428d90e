import { describe, expect, it } from '@jest/globals'
import { nextDuty } from '../../../src/store/lead/duties.js'
import { warningAboutPaths } from '../../../src/store/lead/pathWarnings.js'
import { applyEntries } from '../../../src/store/log/apply.js'
import { encodeEntry, rolloutEntry, type StoreEntry } from '../../../src/store/log/entry.js'
import { emptyReplica, type ReplicaState } from '../../../src/store/log/replica.js'
import { RootReducer } from '../../../src/store/reduce/rootReducer.js'
import { slice } from '../../../streams/store.js'

const codeOf = (initial: object) => ({
  rootReducer: new RootReducer({ shop: slice({ name: 'shop', initial, reducers: () => ({}) }) }),
  version: 1,
  migrations: {},
  defaultMaxStateBytes: 1e6,
  maxCommandBytes: 1e6,
})
const former = codeOf({ sum: 0, seed: 1 })
const later = codeOf({ sum: 0, seed: 1, tax: 19, tip: 5 })

const apply = (replica: ReplicaState, entry: StoreEntry, code = former) =>
  applyEntries(code, replica, [{ index: replica.appliedIndex + 1, term: 1, command: encodeEntry(entry) }]).store

/** The replica after all duties of a leader with this code, whose members know this format. */
const ledBy = (code: typeof former, logFormat: number, replica = emptyReplica(code.rootReducer)): ReplicaState => {
  const check = { _tag: 'CheckHashes', voters: [], members: [] } as const
  const duty = nextDuty(code, replica, { version: code.version, logFormat, check, since: 0, isCompacted: false })
  return duty._tag === 'Propose' ? ledBy(code, logFormat, apply(replica, duty.entry, code)) : replica
}

describe('the step from format 4 to 5', () => {
  // Commands have deleted `seed`, and the `tip` of the later release.
  const before = { ...ledBy(later, 4, ledBy(former, 4)), state: { shop: { sum: 0, tax: 19 } }, conversions: [1] }
  const during = (_tag: 'Trying' | 'Migrating') =>
    apply(before, rolloutEntry({ _tag: 'Enter', since: 0, stage: { _tag, version: 2, members: ['n1'] } }))

  it('waits until all members know it', () => {
    expect([4, 5].map((known) => ledBy(former, known, before).logFormat)).toEqual([4, 5])
  })

  it('keeps the known paths, so that no deleted field returns', () => {
    const after = ledBy(former, 5, before)
    expect(after.paths).toEqual(before.paths)
    expect(ledBy(later, 5, after).state).toEqual(before.state)
  })

  it('keeps a running rollout and the conversions, and invalidates the entries in flight', () => {
    const trying = during('Trying')
    const after = ledBy(former, 5, trying)
    expect(after).toMatchObject({ logFormat: 5, rollout: trying.rollout, conversions: [1] })
    expect(after.stateId).not.toBe(trying.stateId)
  })

  it('does not come between the last trial of a migration and its `Raise`', () => {
    const paused = during('Migrating')
    expect(ledBy(former, 5, paused)).toBe(paused)
    expect(apply(paused, { _tag: 'Format', logFormat: 5, maxStateBytes: 1e6 }).logFormat).toBe(4)
    expect(ledBy({ ...former, version: 2 }, 5, paused)).toMatchObject({ version: 2, logFormat: 5 })
  })
})

describe('a migration', () => {
  const deleted = (logFormat: number) => ({ ...ledBy(former, logFormat), state: { shop: { sum: 0 } } })

  it.each([
    [4, { sum: 0 }],
    [5, { sum: 0, tax: 19, tip: 5 }],
  ])('is followed by the fields that it lacks only from format 5 on: %d', (logFormat, shop) => {
    expect(ledBy({ ...later, version: 2 }, logFormat, deleted(logFormat)).state).toEqual({ shop })
  })

  it.each([
    [4, { sum: 0, seed: 1 }],
    [5, { sum: 0 }],
  ])('remembers a deleted field that its release lacks only from format 5 on: %d', (logFormat, shop) => {
    const migrated = ledBy({ ...codeOf({ sum: 0 }), version: 2 }, logFormat, deleted(logFormat))
    expect(ledBy({ ...former, version: 2 }, logFormat, migrated).state).toEqual({ shop })
  })
})

it('the step from format 3 names the fields that it takes as deleted', () => {
  const entry = { _tag: 'Format', logFormat: 5, maxStateBytes: 1e6, paths: ['shop', 'shop/sum', 'shop/tax'] } as const
  expect(warningAboutPaths(later.rootReducer.initial, ledBy(former, 3), entry)).toContain('lacks shop.tax of')
})
