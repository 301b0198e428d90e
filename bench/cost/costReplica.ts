import { firstValueFrom } from 'rxjs'
import { openStore } from '../../streams/node.js'
import { serve } from '../store/front.js'
import { createApp, usualParts } from './app.js'
import { startMeter } from './meter.js'

/* One of three replicas, with default settings. */

const [id, peers, data, port, rows] = process.argv.slice(2)
const { slices, fill, run } = createApp(usualParts, Number(rows))
const store = await openStore({ id, peers, data, secret: 'a secret that has 32 characters.', log: null, slices })
let stop: ReturnType<typeof startMeter> | undefined

serve(Number(port), {
  isReady: () => Promise.resolve(store.health().isReady),
  role: () => firstValueFrom(store.raft.role$),
  fill: () => fill(store),
  run: (commands) => run(store, commands),
  start: () => Promise.resolve(void (stop = startMeter())),
  stop: (commands) => Promise.resolve(stop?.(commands)),
})
