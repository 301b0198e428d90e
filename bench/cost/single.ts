import { z } from 'zod'
import { memoryNetwork, memoryStorage } from '../../streams/index.js'
import { createStore, query } from '../../streams/store.js'
import { createApp, namesOf, type Parts, usualParts } from './app.js'
import { startMeter } from './meter.js'

/* One store in memory. It takes its parts and a size as JSON, and prints the `Cost` of a command. */

const { size, ...given } = JSON.parse(process.argv[2]!) as Partial<Parts> & { size: number }
const parts = { ...usualParts, ...given }
const { slices, fill, run } = createApp(parts, size)
const store = createStore({ id: 'n1', network: memoryNetwork().join('n1'), storage: memoryStorage(['n1']), slices })
store.start()
await fill(store)
for (const name of namesOf(parts.jobs)) store.due(name, { rows: (state) => state.timers, at: 'at', work: () => undefined }).subscribe()
const timer = query(z.string(), { allow: () => true, select: (state: ReturnType<typeof store.getState>, id) => state.timers.get(id) })
for (const id of namesOf(parts.queries)) store.query$(timer, id).subscribe()
await run(store, size)
const stop = startMeter()
await run(store, size)
console.log(JSON.stringify(stop(size)))
store.close()
