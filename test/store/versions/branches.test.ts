import { describe, expect, it } from '@jest/globals'
import { mapRows, type Migration, slice, type Table, table } from '../../../streams/store.js'
import { ids, storeCluster } from '../cluster.js'

const till = slice({
  name: 'till',
  initial: { sum: 0, visits: 0, bills: table<number>() },
  reducers: (reducer) => ({
    forgetful: reducer((draft) => void (draft.sum += 100)),
    billed: reducer((draft) => draft.bills.set('a', 100)),
    careful: reducer((draft, _payload, { version }) => void (draft.sum += version < 2 ? 1 : 100)),
    visited: reducer((draft) => void draft.visits++),
  }),
})
const toCents: Migration = (state) => {
  const former = state['till'] as { sum: number; bills: Table<number> }
  return { till: { ...former, sum: 100 * former.sum, bills: mapRows(former.bills, (euros) => 100 * euros) } }
}

/** The warnings after each command was dispatched twice, with the code of version 2 at all servers. */
const warningsOf = (activation: 'manual' | 'automatic', migrations: Record<number, Migration> = { 2: toCents }): ReadonlyArray<string> => {
  const warnings: string[] = []
  const { startAll, crash, start, run, followers } = storeCluster({ till }, { onTrouble: (warning) => warnings.push(warning), activation })
  startAll()
  run(2_000)
  ids.forEach(crash)
  for (const id of ids) start(id, { version: 2, migrations })
  run(3_000)
  for (const make of [till.forgetful, till.billed, till.careful, till.visited].flatMap((one) => [one, one]))
    followers()[0]!.dispatch(make())
  run(1_000)
  return warnings.flatMap((warning) => /^The reducer (\S+ has written \S+)/.exec(warning)?.[1] ?? [])
}

describe('a leader with newer code', () => {
  it('warns once for each reducer that writes what the migration changes, and has not read `version`', () => {
    expect(warningsOf('manual')).toEqual(['till/forgetful has written till.sum', 'till/billed has written till.bills'])
  })

  it('does not warn after the activation, or without a migration', () => {
    expect([warningsOf('automatic'), warningsOf('manual', {})]).toEqual([[], []])
  })

  it('takes each part for changed if the migration throws for a state without rows', () => {
    const needsRows: Migration = (state) => ({ till: (state['till'] as { bills: Table<object> }).bills.get('a')!.constructor })
    expect(warningsOf('manual', { 2: needsRows })).toContain('till/visited has written till.visits')
  })
})
