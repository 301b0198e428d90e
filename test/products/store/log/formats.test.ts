import { describe, expect, it } from '@jest/globals'
import { nextDuty } from '../../../../src/products/store/lead/duties.js'
import { warningAboutPaths } from '../../../../src/products/store/lead/pathWarnings.js'
import { applyEntries } from '../../../../src/products/store/log/apply.js'
import { encodeEntry, rolloutEntry, type StoreEntry } from '../../../../src/products/store/log/entry.js'
import { emptyReplica, type ReplicaState } from '../../../../src/products/store/log/replica.js'
import { RootReducer } from '../../../../src/products/store/reduce/rootReducer.js'
import { newPathsOf } from '../../../../src/values/initialPaths.js'
import { makeVersionSpec } from '../../../../src/products/store/versions/migration.js'
import { slice } from '../../../../streams/store.js'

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

/** The replica after all duties of a leader with this code. */
const ledBy = (code: typeof former, replica: ReplicaState, isRaised = true): ReplicaState => {
  const check = { _tag: 'CheckHashes', voters: [], members: [] } as const
  const duty = nextDuty(code, replica, { version: code.version, isRaised, logFormat: 7, check, since: 0, isCompacted: false })
  return duty._tag === 'Propose' ? ledBy(code, apply(replica, duty.entry, code)) : replica
}

/* The entries that the leaders of older releases wrote. */
const begun = (logFormat: number) =>
  apply(emptyReplica(former.rootReducer), { _tag: 'Begin', ...makeVersionSpec(former.rootReducer, 1), logFormat })
const raised = (replica: ReplicaState, code: typeof former) =>
  apply(replica, { _tag: 'Raise', ...makeVersionSpec(code.rootReducer, 2) }, { ...code, version: 2 })
const extended = (replica: ReplicaState, { rootReducer: { initial } }: typeof former) =>
  apply(replica, { _tag: 'Extend', version: replica.version, paths: newPathsOf(initial, replica.paths), initial, tables: [] })

describe.each([4, 5])('the step from format %d', (logFormat) => {
  // Commands have deleted `seed`, and the `tip` of the later release.
  const before = { ...extended(begun(logFormat), later), state: { shop: { sum: 0, tax: 19 } }, conversions: [1] }
  const during = (_tag: 'Trying' | 'Migrating') =>
    apply(before, rolloutEntry({ _tag: 'Enter', since: 0, stage: { _tag, version: 2, members: ['n1'] } }))

  it('waits for the cluster version', () => {
    expect([false, true].map((isRaised) => ledBy(former, before, isRaised).logFormat)).toEqual([logFormat, 7])
  })

  it('keeps the known paths, so that no deleted field returns', () => {
    const after = ledBy(former, before)
    expect(after.paths).toEqual(before.paths)
    expect(ledBy(later, after).state).toEqual(before.state)
  })

  it('keeps a running rollout and the conversions, and invalidates the entries in flight', () => {
    const trying = during('Trying')
    const after = ledBy(former, trying)
    expect(after).toMatchObject({ logFormat: 7, rollout: trying.rollout, conversions: [1] })
    expect(after.stateId).not.toBe(trying.stateId)
  })

  it('does not come between the last trial of a migration and its `Raise`, so that trial begins again', () => {
    const paused = during('Migrating')
    expect(apply(paused, { _tag: 'Format', logFormat: 6, maxStateBytes: 1e6 }).logFormat).toBe(logFormat)
    expect(ledBy(former, paused)).toMatchObject({ version: 1, logFormat: 7, rollout: { stage: { _tag: 'Trying', version: 2 } } })
  })
})

describe('the step from format 6', () => {
  const before = { ...begun(6), state: { shop: { sum: 0 } } }

  it('keeps the state and its paths', () => {
    expect(ledBy(former, before)).toMatchObject({ logFormat: 7, state: before.state, paths: before.paths })
  })

  it('waits for the last trial of a migration, and does not end it', () => {
    const paused = apply(before, rolloutEntry({ _tag: 'Enter', since: 0, stage: { _tag: 'Migrating', version: 2, members: ['n1'] } }))
    expect(ledBy(former, paused)).toMatchObject({ logFormat: 6, rollout: paused.rollout })
  })
})

describe('a migration', () => {
  const deleted = (logFormat: number) => ({ ...begun(logFormat), state: { shop: { sum: 0 } } })

  it.each([
    [4, { sum: 0 }],
    [5, { sum: 0, tax: 19, tip: 5 }],
  ])('is followed by the fields that it lacks only from format 5 on: %d', (logFormat, shop) => {
    expect(extended(raised(deleted(logFormat), later), later).state).toEqual({ shop })
  })

  it.each([
    [4, { sum: 0, seed: 1 }],
    [5, { sum: 0 }],
  ])('remembers a deleted field that its release lacks only from format 5 on: %d', (logFormat, shop) => {
    const migrated = raised(deleted(logFormat), codeOf({ sum: 0 }))
    expect(extended(migrated, former).state).toEqual({ shop })
  })
})

it('the step from format 3 names the fields that it takes as deleted', () => {
  const entry = { _tag: 'Format', logFormat: 5, maxStateBytes: 1e6, paths: ['shop', 'shop/sum', 'shop/tax'] } as const
  expect(warningAboutPaths(later.rootReducer.initial, begun(3), entry)).toContain('lacks shop.tax of')
})
