// Adds up the rows of a table in a worker thread, so that the event loop stays free.
// Run: node report.mjs
import { once } from 'node:events'
import { setImmediate } from 'node:timers/promises'
import { isMainThread, parentPort, Worker } from 'node:worker_threads'
import { tableFrom } from 'rxraft/store'

/** The worker gets each row, then null, and posts its result. In a job, pass the job's `signal`. */
export const report = async (worker, table, signal) => {
  const send = async () => {
    let count = 0
    for (const row of table.values()) {
      worker.postMessage(row)
      if (++count % 500 === 0) await setImmediate(null, { signal })
    }
    worker.postMessage(null)
  }
  const both = Promise.all([once(worker, 'message', { signal }), send()])
  const [[result]] = await both.finally(() => worker.terminate())
  return result
}

if (!isMainThread) {
  let sum = 0
  parentPort.on('message', (row) =>
    row === null ? parentPort.postMessage(sum) : (sum += row.cents),
  )
} else if (import.meta.main) {
  const orders = tableFrom(Array.from({ length: 10_000 }, (_, i) => [`o${i}`, { cents: 2 }]))
  console.log(`${await report(new Worker(import.meta.filename), orders)} cents`)
}
