import { readFileSync } from 'node:fs'
import { expect, it } from '@jest/globals'
import { maxMembers } from '../../src/raft/autopilot/status.js'
import { minChangesLimit } from '../../src/products/store/lead/reduce.js'
import { heapOf } from '../../src/products/store/log/heap.js'
import { maxSchedules } from '../../src/products/store/log/jobs.js'
import { maxUserLength } from '../../src/products/store/format/users.js'
import { maxReplyLength } from '../../src/values/reply.js'
import { maxEntries, maxFactor } from '../../src/values/rows/entries.js'
import { maxRowsPerCommand } from '../../src/products/store/table/draft.js'
import { maxDepth } from '../../src/values/plain.js'
import { maxBackupBytes } from '../../streams/replica/backup/format.js'
import { maxFounders } from '../../streams/replica/peers.js'
import { minPendingLimit } from '../../streams/products/store/dispatch/serverOutbox.js'
import { maxNameLength } from '../../streams/products/store/jobs/log.js'
import { maxKeyLength } from '../../streams/products/store/serve/views/viewFeeds.js'
import { valueOf } from './defaults.js'

const page = readFileSync(new URL('../../docs/production.md', import.meta.url), 'utf8')

it('the fixed limits in the table agree with the code', () => {
  const rows = [...page.matchAll(/^\| (\d[^|]*) \| ([^|,]+?)(?:,| \|)/gm)]
  expect(Object.fromEntries(rows.map(([, value, what]) => [what, valueOf(value!)]))).toEqual({
    'the changes of a batch': minChangesLimit,
    'pending commands': minPendingLimit,
    'levels of nesting': maxDepth,
    'characters of an answer': maxReplyLength,
    'rows of a table that a command drafts or writes': maxRowsPerCommand,
    'entries of a row in an index': maxEntries,
    'times the size of a row': maxFactor,
    "characters of a user's id": maxUserLength,
    "characters of a job's name": maxNameLength,
    schedules: maxSchedules,
    'names in `peers`': maxFounders,
    replicas: maxMembers,
    'a backup': maxBackupBytes + 1,
    "characters of a query's arguments": maxKeyLength,
  })
})

it('the guide and examples/app give Node the heap that their maxStateBytes needs', () => {
  const example = ['app.mjs', 'Dockerfile'].map((file) => readFileSync(new URL(`../../examples/app/${file}`, import.meta.url), 'utf8'))
  for (const text of [page, example.join()]) {
    const [limit, heap] = [/maxStateBytes: (\d+) \* 2 \*\* 20/, /--max-old-space-size=(\d+)/].map((size) => Number(size.exec(text)![1]))
    expect(heapOf(heap!).maxStateBytes).toBe(limit)
  }
})
