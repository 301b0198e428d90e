import { parentPort, workerData } from 'node:worker_threads'
import { realClock } from '../../streams/base/time/clock.js'
import type { SearchEvent } from '../../streams/replica/admin/dashboard.js'
import { chooseInventory } from '../../streams/products/store/archive/openArchive.js'
import { sinkAt } from '../archive/place.js'
import { searchHistory } from './history.js'
import type { Order } from './searches.js'

/* The thread of one search. An error ends it, and reaches the thread that has started it. */

const { place, history, ...search } = workerData as Order
const access = { sink: sinkAt(place, process.env), scheduler: realClock }
const report = (event: SearchEvent): void => parentPort?.postMessage(event)
report(await searchHistory(access, await chooseInventory(access, history), search, report))
