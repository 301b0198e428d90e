import { execFile } from 'node:child_process'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { promisify } from 'node:util'
import { memory } from './memory.js'
import { inDirectory } from './processes.js'
import { checkedStep } from '../streams/core.js'

/** Commits per second, by how many commands are in flight: `c1`, `c16` and so on. */
type Rates = Readonly<Record<string, number>>

const source = fileURLToPath(new URL('../bench/peers', import.meta.url))
const run = promisify(execFile)

/**
 * Compares this library with those of etcd and of hashicorp. Each has three servers in one process, with all in memory.
 * Needs Go.
 */
export const peers = (
  operations: Readonly<Record<number, number>>,
): Promise<Readonly<Record<'rxraft' | 'awaited' | 'watched' | 'checkedStep' | 'etcd' | 'hashicorp', Rates>>> =>
  inDirectory(async (directory) => {
    const program = join(directory, 'peers')
    await run('go', ['build', '-o', program, '.'], { cwd: source })
    const ratesOf = async (library: string): Promise<Rates> => {
      const rates: Record<string, number> = {}
      for (const [clients, commands] of Object.entries(operations)) {
        const { stdout } = await run(program, ['-library', library, '-clients', clients, '-commands', `${commands}`])
        rates[`c${clients}`] = Number(stdout)
      }
      return rates
    }
    return {
      rxraft: await memory(operations),
      awaited: await memory(operations, { awaits: true }),
      watched: await memory(operations, { watches: true }),
      checkedStep: await memory(operations, { step: checkedStep }),
      etcd: await ratesOf('etcd'),
      hashicorp: await ratesOf('hashicorp'),
    }
  })
