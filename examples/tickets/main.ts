import { fileURLToPath } from 'node:url'
import { localPeers, runCluster } from './cluster.ts'
import { fill } from './fill.ts'
import { runReplica } from './replica.ts'
import { settingsOf } from './settings.ts'

const run = async ([command = 'cluster', count = '']: ReadonlyArray<string>): Promise<void> => {
  const settings = settingsOf(process.env)
  if (command === 'cluster') return runCluster(fileURLToPath(import.meta.url), settings)
  if (command === 'replica') return runReplica(settings)
  if (command === 'fill' && /^[1-9]\d*$/.test(count))
    return fill('PEERS' in process.env ? settings : { ...settings, PEERS: localPeers(settings.PORT) }, Number(count))
  throw new Error('Give one of these commands: "cluster", "replica", or "fill" with a number of bookings, such as "fill 1000".')
}

await run(process.argv.slice(2)).catch((error: unknown) => {
  console.error(error instanceof Error ? error.message : error)
  process.exit(1)
})
