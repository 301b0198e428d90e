import { expect, it } from '@jest/globals'
import { readFileSync } from 'node:fs'
import { lastValueFrom, toArray } from 'rxjs'
import { memorySink } from '../../streams/products/store/archive/memorySink.js'
import { openArchive } from '../../streams/products/store/archive/openArchive.js'
import type { Table } from '../../streams/store.js'

/* The stored archive has a change in parts, a declined command, a restart and a migration. Never write it anew. */

it('an archive of format 1 is whole, and gives its commands and states', async () => {
  const stored = JSON.parse(readFileSync('test/releases/archive-1.json', 'utf8')) as Record<string, string>
  const objects = new Map(Object.entries(stored).map(([name, base64]) => [name, Buffer.from(base64, 'base64')]))
  const archive = await openArchive<{ notes: Table<{ text: string }> }>(memorySink(objects))
  const findings = await lastValueFrom(archive.verify().pipe(toArray()))
  expect(findings.filter(({ _tag }) => _tag === 'Problem')).toEqual([])

  const commands = (await lastValueFrom(archive.changes().pipe(toArray()))).filter((change) => change._tag === 'Command')
  expect(commands.map(({ user, command, outcome, isApproximate }) => [user, command.type, outcome, isApproximate])).toEqual([
    ['ann', 'notes/written', 'Reduced', false],
    ['ann', 'notes/written', 'Reduced', false],
    ['bob', 'notes/written', 'Declined', false],
    ['bob', 'notes/deleted', 'Reduced', false],
    ['ann', 'notes/written', 'Reduced', false],
  ])
  const before = await archive.stateAt({ before: commands[3]!.position })
  const latest = await archive.stateAt({ latest: true })
  expect([before, latest].map(({ version, state }) => [version, ...[...state.notes.values()].map(({ text }) => text)])).toEqual([
    [1, 'grün', 'x'.repeat(1_200)],
    [2, 'grün', 'later'],
  ])
})
