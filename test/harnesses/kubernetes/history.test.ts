import { describe, expect, it } from '@jest/globals'
import { type History, violationsOf } from './history.js'

const created = { name: 'a', value: 'created', revision: 1, isAcknowledged: true }
const updated = { ...created, value: 'updated', revision: 2 }
const deleted = { ...created, value: null, revision: 3 }
const open = [created, { ...updated, isAcknowledged: false }]

const violations = (history: Partial<History>): ReadonlyArray<string> => [
  ...violationsOf({ writes: [created, updated], events: [created, updated], stored: [updated], ...history }),
]

describe('the check of what the clients of Kubernetes saw', () => {
  it('accepts either outcome of a write without an acknowledgement', () => {
    expect(violations({ writes: open })).toEqual([])
    expect(violations({ writes: open, events: [created], stored: [created] })).toEqual([])
  })

  it.each<[string, Partial<History>]>([
    ['a is null, but updated was acknowledged', { stored: [] }],
    ['a is created, but updated was acknowledged', { stored: [created] }],
    ['a is updated, but null was acknowledged', { writes: [updated, deleted], events: [updated, deleted] }],
    ['a is updated, but the watch ended with created', { writes: open, events: [created] }],
    ['the watch missed a=created', { events: [updated] }],
    ['the watch had a=updated more often than it was written', { events: [created, updated, { ...updated, revision: 3 }] }],
    ['the watch had a=updated out of order', { events: [{ ...created, revision: 3 }, updated] }],
  ])('reports that %s', (violation, history) => {
    expect(violations(history)).toEqual([violation])
  })
})
