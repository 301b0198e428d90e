import { Argument } from 'commander'
import { tool } from '../../../bench/tool.js'
import { openings } from './openings.js'
import { scan } from './scan.js'
import { service, shards } from './service.js'
import { store } from './store.js'
import { faultsOf } from './table.js'

/* `npm run harness -- leaks SUBJECT`: see table.ts. */

const subjects = { scan, store, service, shards, openings }

const [name] = tool('leaks', 'Repeats each call, route and subscription. Exits with 1 if one keeps memory, or has no row in the table.')
  .addArgument(new Argument('<SUBJECT>').choices(Object.keys(subjects)))
  .parse().args as [keyof typeof subjects]

const faults = await faultsOf(await subjects[name]())
console.log(faults.join('\n') || 'Nothing is kept.')
process.exit(faults.length === 0 ? 0 : 1)
