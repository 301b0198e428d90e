import { cpSync, mkdtempSync } from 'node:fs'
import { rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { it, jest } from '@jest/globals'
import { anonymous, encodeRequest, everything, key, type KvCommand } from '../../../src/products/kv/index.js'
import { realClock } from '../../../streams/base/time/clock.js'
import type { DurableStateMachine } from '../../../streams/stateMachine/durableStateMachine.js'
import { stateMachineConformance, type StateMachineTrial } from '../../../streams/testing.js'

type Batch = (write: () => void) => Promise<unknown>

/** Called before each write of any database. */
let beforeWrite = (): void => undefined
const name: string = 'lmdb'
const { open } = (await import(name)) as { open: (options: object) => { batch: Batch } }
jest.unstable_mockModule(name, () => ({
  open: (options: object) => {
    const database = open(options)
    const batch = database.batch.bind(database)
    database.batch = (write) => {
      beforeWrite()
      return batch(write)
    }
    return database
  },
}))
const { diskState } = await import('../../../streams/products/kv/disk/diskState.js')

const folder = () => mkdtempSync(join(tmpdir(), 'rxraft-state-'))
const machineIn = (directory: string) => diskState(directory)({ limits: {}, scheduler: realClock }).stateMachine as DurableStateMachine

const make = (): StateMachineTrial<Uint8Array> => {
  const folders = [folder()]
  return {
    machine: machineIn(folders[0]!),
    atEachWrite: (crash) => {
      beforeWrite = () => {
        folders.push(folder())
        cpSync(folders[0]!, folders.at(-1)!, { recursive: true })
        crash(machineIn(folders.at(-1)!))
      }
      return () => (beforeWrite = () => undefined)
    },
    end: () => Promise.all(folders.map((each) => rm(each, { recursive: true }))),
  }
}

const command = (one: KvCommand): Uint8Array => encodeRequest({ caller: anonymous, command: one })
const put = (name: string, bytes: number): Uint8Array =>
  command({ _tag: 'Put', key: key(name), value: new Uint8Array(bytes).fill(7), prevKv: false })

stateMachineConformance(it, {
  make,
  commands: [put('a', 1), put('b', 20_000), put('a', 2), command({ _tag: 'Delete', range: everything, prevKv: false })],
  look: command({ _tag: 'Range', range: everything, limit: null, revision: null, keysOnly: true, count: true }),
  limitMs: 60_000,
})
