import { randomBytes } from 'node:crypto'
import { chmodSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { tool } from '../../../bench/tool.js'
import { freePorts, killAll } from '../../e2e/processes.js'
import { Nats, Postgres } from './services.js'
import { playStory } from './story.js'
import { runSuites } from './suites.js'
import { printThroughput } from './throughput.js'

const options = tool('own-sinks', 'Runs the suites and the faults of examples/own-sinks, with NATS and PostgreSQL on loopback.')
  .option('--nats <PATH>', "the program, such as that of Debian's nats-server", 'nats-server')
  .requiredOption('--postgres <FOLDER>', 'the folder with initdb, postgres and psql')
  .option('--throughput', 'only measures commands a second, beside TCP and the disk')
  .parse()
  .opts<{ nats: string; postgres: string; throughput?: boolean }>()

const root = mkdtempSync(join(tmpdir(), 'rxraft-own-sinks-'))
chmodSync(root, 0o711) // PostgreSQL may run as another user.
const secret = randomBytes(32).toString('hex')
const [natsPort, postgresPort, ...ports] = await freePorts(12)
const nats = new Nats(options.nats, natsPort!)
const postgres = new Postgres(options.postgres, join(root, 'postgres'), postgresPort!)
try {
  await Promise.all([nats.start(), postgres.start()])
  if (options.throughput === true) await printThroughput({ nats, postgres, secret, root, ports })
  else {
    console.log(`Both sinks pass all ${await runSuites(nats, postgres, secret)} tests of their suites.`)
    await playStory(nats, postgres, secret, ports)
  }
} finally {
  await postgres.crash()
  await killAll()
  rmSync(root, { recursive: true })
}
