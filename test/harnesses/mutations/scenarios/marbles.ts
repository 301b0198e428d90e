import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { operators } from '../../../../marbles/operators/index.js'
import { playFile } from '../../../../streams/testing/scenario/check.js'
import type { Scenario } from './scenario.js'

const folder = join(process.cwd(), 'marbles')

/**
 * Plays the scenarios of marbles/. The seed chooses the file. A row that differs from what happens shows a mistake, and
 * so does a scenario that breaks a property of Raft.
 */
export const marbles: Scenario = {
  name: 'marbles',
  checks: ['marbles'],
  run: (seed) => {
    const files = readdirSync(folder).filter((file) => file.endsWith('.marbles'))
    const { played } = playFile(readFileSync(join(folder, files[seed % files.length]!), 'utf8'), operators)
    const difference = played.find((one) => one.difference !== null)?.difference
    return difference === undefined || difference === null ? [] : [{ check: 'marbles', why: difference }]
  },
}
