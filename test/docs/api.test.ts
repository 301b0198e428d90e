import { readFileSync } from 'node:fs'
import { expect, it } from '@jest/globals'
import { apiEntries, statedDefaultsOf } from './api.js'

const names = apiEntries().map(({ name }) => name)

it.each([
  ['a mapped base', 'RaftOptions.maxReads'],
  ['`Omit` in an intersection', 'openStore.heartbeatMs'],
  ['an unexported base', 'Store.schedule'],
  ['an augmented module', 'ReplicaHealth.formerCode'],
  ['the reasons of an error', 'ProposalError.NotLeader'],
])('docs/api has the members that come from %s', (_, name) => {
  expect(names).toContain(name)
})

it('docs/api lacks the members of Observable and Error', () => {
  expect(names.filter((name) => /\.(?:pipe|lift|toPromise|stack|captureStackTrace)$/.test(name))).toEqual([])
})

it.each([
  ['ScanOutcome.Command', 'A committed command.'],
  ['ReducerError.Declined', 'returned `decline(reason)`'],
  ['StopReason.Locked', 'Another process has it open.'],
])('the case %s has its own description, once', (name, text) => {
  const sections = readFileSync('docs/api/rxraft.md', 'utf8').split(/^#+ /m)
  expect(sections.find((section) => section.startsWith(`${name}\n`))?.split(text)).toHaveLength(2)
})

it('a default is read from its sentence', () => {
  expect(statedDefaultsOf('RaftOptions')).toMatchObject({ heartbeatMs: 100, group: 0 })
})
