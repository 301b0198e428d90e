import { createWriteStream } from 'node:fs'
import { pipeline } from 'node:stream/promises'
import { directorySink, openArchive } from '../../streams/node.js'

/* Makes a backup of a moment in a process of its own, and prints the time and the memory that it took. */

const [place = '', index, file = ''] = process.argv.slice(2)
const archive = await openArchive(directorySink(place))
await pipeline(archive.backup({ index: Number(index) }), createWriteStream(file))
console.log(JSON.stringify({ seconds: Number(process.uptime().toFixed(1)), maxRssBytes: 1_024 * process.resourceUsage().maxRSS }))
