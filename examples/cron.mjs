import cron from 'node-cron'
import { openStore } from 'rxraft/node'

const { ID: id, PEERS: peers, SECRET: secret } = process.env
const store = await openStore({ id, peers, secret, data: `./data/cron/${id}`, slices: {} })
process.once('SIGTERM', () => store.close()) // a leader hands over first
store.stopped$.subscribe(({ _tag }) => process.exit(_tag === 'Closed' ? 0 : 1))

// The key of node-cron is the name of a task, a colon, and the planned time.
cron.setRunCoordinator({
  shouldRun: (key, ttlMs) => {
    const [, name, time] = /^(.*):(\d{4}-.*)$/.exec(key)
    return store.claimTick(name, new Date(time), { signal: AbortSignal.timeout(ttlMs) })
  },
})
// Give each task a `name`, by which the replicas recognize each other's claims.
cron.schedule('* * * * * *', ({ date }) => console.log(`${id} runs ${date.toISOString()}`), {
  name: 'report',
  distributed: true,
})
