import { of } from 'rxjs'
import { openStore } from '../streams/node.js'

/* One replica of bench/jobs.ts. It says when it holds the job, and when another replica may fail. */

const [id, peers, data] = process.argv.slice(2)
const store = await openStore({ id, peers, data, secret: 'a secret that has 32 characters.', log: null, slices: {} })
store.singleton('job', () => of('holds')).subscribe((message) => process.send!(message))
process.on('message', () => process.send!(store.health().isReady && store.health().failureTolerance > 0 ? 'ready' : 'waits'))
process.on('disconnect', () => process.exit())
