import { parseArgs } from 'node:util'
import { whole } from '../../../../src/options/checks.js'
import { runBookings } from './bookings.js'
import { runPages } from './pages.js'
import { say, Site } from './site.js'

/* `npm run harness -- deploy [--rows N | --kills] [--port P]`: see pages.ts, and for `--kills` bookings.ts. */

const { values } = parseArgs({
  options: { rows: { type: 'string', default: '10000' }, port: { type: 'string', default: '8081' }, kills: { type: 'boolean' } },
})
const [rows, port] = [Number(values.rows), Number(values.port)]
whole()('--rows', rows)
whole(1, 65_000)('--port', port)

const site = new Site(port, say)
process.on('exit', () => site.remove())
for (const signal of ['SIGINT', 'SIGTERM']) process.on(signal, () => process.exit(1))

if (values.kills === true) say(JSON.stringify(await runBookings(site, { customers: 8, isRolling: true })))
else if (!(await runPages(site, rows))) process.exitCode = 1
process.exit()
