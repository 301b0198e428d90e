import fs from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { DatabaseSync, StatementSync } from 'node:sqlite'
import { it } from '@jest/globals'
import { sqlite, type Sql } from '../../../examples/sqlite/sqlite.js'
import { stateMachineConformance, type StateMachineTrial } from '../../../streams/testing.js'

const folder = () => fs.mkdtempSync(join(tmpdir(), 'rxraft-sqlite-'))
/** SQLite writes in native code, so a crash comes before each call of it, and before each write of Node. */
const writes: ReadonlyArray<readonly [owner: object, name: string]> = [
  [DatabaseSync.prototype, 'exec'],
  [DatabaseSync.prototype, 'close'],
  [StatementSync.prototype, 'run'],
  [StatementSync.prototype, 'all'],
  [fs, 'write'],
  [fs, 'fsync'],
]

const make = (): StateMachineTrial<Sql> => {
  const folders = [folder()]
  const file = join(folders[0]!, 'db')
  return {
    machine: sqlite(file),
    atEachWrite: (crash) => {
      const former = writes.map(([owner, name]) => ({ owner, name, write: Reflect.get(owner, name) as (...args: unknown[]) => unknown }))
      let isWatching = true
      const copy = (): void => {
        if (!isWatching) return
        isWatching = false
        folders.push(folder())
        for (const name of fs.readdirSync(folders[0]!)) fs.cpSync(join(folders[0]!, name), join(folders.at(-1)!, name), { recursive: true })
        crash(sqlite(join(folders.at(-1)!, 'db')))
        isWatching = true
      }
      for (const { owner, name, write } of former) {
        Reflect.set(owner, name, function (this: unknown, ...args: unknown[]) {
          copy()
          return write.apply(this, args)
        })
      }
      return () => {
        // A module that Node has loaded meanwhile, as that of `cpSync`, keeps our functions for all later test files.
        isWatching = false
        for (const { owner, name, write } of former) Reflect.set(owner, name, write)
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
