import { deepEqual } from 'node:assert/strict'
import { ids, lines, start, stop, until } from './replicas.mjs'

/* Three processes of examples/cron.mjs. */

const runs = () => lines.map((line) => line.split(' runs ')).filter((run) => run.length === 2)

for (const id of ids) start('cron.mjs', id)
const [killed] = await until('two runs', () => runs()[1])
await stop(killed)
const before = runs().length
await until('two more runs', () => runs()[before + 1])
for (const id of ids) if (id !== killed) await stop(id)
const times = runs().map(([, time]) => time)
deepEqual(times, [...new Set(times)])
