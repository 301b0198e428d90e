import { expect, it } from '@jest/globals'
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { setImmediate } from 'node:timers/promises'
import { compileFunction } from 'node:vm'
import { Worker } from 'node:worker_threads'
import { tableFrom } from '../../streams/store.js'

const summing = `
  const { parentPort } = require('node:worker_threads')
  let sum = 0
  parentPort.on('message', (row) => (row === null ? parentPort.postMessage(sum) : (sum += row.cents)))`

it('the long report of the recipes sends 100,000 rows to a worker, in 200 turns', async () => {
  const [, code] = /export const report = (.*?^})/ms.exec(readFileSync('examples/store/report.mjs', 'utf8'))!
  let turns = 0
  const nextTurn = () => setImmediate(turns++)
  const report = compileFunction(`return ${code}`, ['once', 'setImmediate']).call(null, once, nextTurn) as (...args: unknown[]) => unknown
  const orders = tableFrom(Object.fromEntries(Array.from({ length: 100_000 }, (_, i) => [`o${i}`, { cents: 2 }])))
  expect([await report(new Worker(summing, { eval: true }), orders), turns]).toEqual([200_000, 200])
})
