import { convertCommand } from '../../../../src/products/store/reduce/conversions.js'
import { internalsOfStore } from '../../../../streams/products/store/internals.js'
import { monitoredCluster } from '../../../products/store/monitor/monitored.js'
import { ids } from '../../../products/store/cluster.js'
import { findings, type Scenario } from './scenario.js'

/** A store with a broken and a slow reducer loses a leader with a batch in flight, and then restarts. */
export const onCall: Scenario = {
  name: 'on call',
  checks: ['on call'],
  run: (seed) => {
    const { shop, leader, followers, crash, start, run, sum, lines } = monitoredCluster(seed)
    const follower = followers()[0]!
    const { dispatchFrom, rootReducer } = internalsOfStore(follower)
    const origins: unknown[] = []
    follower.changes().subscribe((change) => change._tag === 'Command' && origins.push(change.origin))
    dispatchFrom('operator')(shop.ordered('a'), { user: 'ann' })
    const claiming = { ...shop.ordered('b'), origin: 'operator' as const, version: 1 }
    follower.dispatch(claiming)
    for (let i = 0; i < 5; i++) follower.dispatch(shop.broken('x\n    at /ann@example.org:1:1'))
    follower.dispatch(shop.slow(400))
    run(1_000)
    follower.dispatch(shop.shipped('a'))
    run(seed % 12)
    const { id: lost } = leader()
    crash(lost)
    start(lost)
    run(5_000)
    for (const id of ids) crash(id)
    for (const id of ids) start(id)
    run(5_000)

    const count = (type: string, outcome: string): number => sum(`commands_total{type="shop/${type}",outcome="${outcome}"}`)
    const linesWith = (text: string): number => lines.filter((line) => line.includes(text)).length
    const converted = convertCommand({ rootReducer, commandMigrations: { 2: (same) => same } }, claiming, {
      version: 2,
      conversions: [2],
      logFormat: 6,
    })
    const wrongs = {
      'a command is not counted once': count('ordered', 'applied') !== 2 || count('shipped', 'applied') > 1,
      'a reducer that throws is not counted': count('broken', 'threw') !== 5,
      'a reducer that throws is not logged once': linesWith('shop/broken has thrown') !== 1,
      'the log quotes the data of a user': linesWith('ann@example.org') > 0,
      'the first run that blocks is not logged': linesWith('shop/slow has blocked') !== 1,
      'the command of an operator has no origin': origins[0] !== 'operator' || converted?.origin !== 'operator',
      'a program claims the origin': origins[1] !== undefined,
    }
    const { say, violations } = findings()
    for (const [why, isSo] of Object.entries(wrongs)) if (isSo) say('on call', why)
    return violations()
  },
}
