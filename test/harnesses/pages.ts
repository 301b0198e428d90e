/**
 * `npm run harness -- pages`: ten pages dispatch ten thousand commands each over real sockets, and the leader is killed
 * five times meanwhile. Each command must count once. `npm run harness -- pages PAGES COMMANDS KILLS` takes other
 * numbers.
 */
import { isDeepStrictEqual } from 'node:util'
import { prove } from '../products/store/serve/proof.js'

const [pages = 10, commands = 10_000, kills = 5] = process.argv.slice(2).map(Number)
const startedAt = performance.now()
const { ends, killed, states } = await prove({ pages, commands, kills })
const seconds = ((performance.now() - startedAt) / 1_000).toFixed(1)

const isSame = states.every((state) => isDeepStrictEqual(state, states[0]))
const isOnce = Object.values(states[0]!.tally).every((count) => count === commands) && ends['Reduced'] === pages * commands
console.log(`${pages} pages, ${commands} commands each, in ${seconds} s. Killed leaders: ${killed.join(', ')}.`)
console.log(`Ends: ${JSON.stringify(ends)}.`)
console.log(isSame ? 'Every page and server has the same state.' : 'The states DIFFER.')
console.log(isOnce ? 'Each command counts once.' : 'A command is MISSING or counts TWICE.')
process.exit(isSame && isOnce ? 0 : 1)
