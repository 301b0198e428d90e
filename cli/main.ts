import { setTimeout as pause } from 'node:timers/promises'
import { notUtf8 } from './arguments.js'
import { exitCodeOf, jsonOf, type CliOutcome } from './outcome.js'
import { run } from './program.js'
import { Readers } from './readers.js'
import { version } from './version.js'
import { printableLines } from '../streams/base/text/printable.js'

const { stdout, stderr } = process
const argv = process.argv.slice(2)
// A command line with a mistake may still ask for an answer as JSON. What follows `--` is not an option.
const json = argv.slice(0, argv.includes('--') ? argv.indexOf('--') : undefined).includes('--json')

const readers = new Readers({ stdout, stderr })

const report = (outcome: CliOutcome): void => {
  process.exitCode = exitCodeOf(outcome)
  if (outcome._tag !== 'Done') stderr.write(`${printableLines(outcome.message).replace(/^/gm, 'rxraft: ')}\n`)
  else if (!json) stdout.write(typeof outcome.text === 'string' ? printableLines(outcome.text) : outcome.text)
  if (json) stdout.write(`${printableLines(JSON.stringify(jsonOf(outcome)))}\n`)
}

/** A server that has failed unlocks its directory when its files are closed. A disk that hangs gets a second. */
const filesClosed = async (): Promise<void> => {
  for (let ms = 0; ms < 1_000 && process.getActiveResourcesInfo().includes('FSReqCallback'); ms += 10) await pause(10)
}

const outcome = notUtf8(argv, process.env) ?? (await run(argv, version(), ({ endsWithout }) => readers.need(endsWithout)))
if (outcome !== null) report(outcome)
// The command is done. Exit even if a timer is still running.
await readers.written()
await filesClosed()
process.exit()
