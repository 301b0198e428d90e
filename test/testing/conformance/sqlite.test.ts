import fs from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { it } from '@jest/globals'
import { sqlite, type Sql } from '../../../examples/sqlite/sqlite.js'
import { stateMachineConformance, type StateMachineTrial } from '../../../streams/testing.js'

const folder = () => fs.mkdtempSync(join(tmpdir(), 'rxraft-sqlite-'))
const writes = ['writeSync', 'write', 'ftruncateSync', 'unlinkSync'] as const

const make = (): StateMachineTrial<Sql> => {
  const folders = [folder()]
  const file = join(folders[0]!, 'db')
  return {
    machine: sqlite(file),
    atEachWrite: (crash) => {
      const former = writes.map((name) => [name, fs[name]] as const)
      let isWatching = true
      const copy = (): void => {
        if (!isWatching) return
        isWatching = false
        folders.push(folder())
        for (const name of fs.readdirSync(folders[0]!)) fs.cpSync(join(folders[0]!, name), join(folders.at(-1)!, name), { recursive: true })
        crash(sqlite(join(folders.at(-1)!, 'db')))
        isWatching = true
      }
      for (const [name, write] of former) {
        Object.assign(fs, {
          [name]: (...args: ReadonlyArray<unknown>) => {
            copy()
            return (write as (...args: ReadonlyArray<unknown>) => unknown)(...args)
          },
        })
      }
      return () => {
        // A module that Node has loaded meanwhile, as that of `cpSync`, keeps our functions for all later test files.
        isWatching = false
        Object.assign(fs, Object.fromEntries(former))
      }
    },
    end: () => Promise.all(folders.map((each) => fs.promises.rm(each, { recursive: true }))),
  }
}

const insert = (text: string): Sql => ({ sql: 'INSERT INTO notes VALUES (?)', values: [text] })
stateMachineConformance(it, {
  make,
  commands: [
    { sql: 'CREATE TABLE notes (text TEXT)' },
    insert('a'),
    insert('b'.repeat(20_000)),
    { sql: 'UPDATE notes SET text = text || 1' },
  ],
  look: { sql: 'SELECT text FROM notes' },
  limitMs: 60_000,
})
