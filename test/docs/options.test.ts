import { readFileSync } from 'node:fs'
import { describe, expect, it } from '@jest/globals'
import { WebSocket } from 'ws'
import { defaultHealing } from '../../src/raft/autopilot/healing.js'
import { defaultTuning } from '../../streams/raft/server/options.js'
import { defaultSnapshots } from '../../streams/raft/sinks/snapshotPolicy.js'
import { tunedServeStore } from '../../streams/store/serve/options.js'
import { tunedStore } from '../../streams/store/options.js'
import { tunedConnect } from '../../streams/store/page/options.js'
import { defaults as simulationDefaults } from '../../streams/testing/app/options.js'
import { defaultsIn, numbersIn } from './defaults.js'

const read = (path: string): string => readFileSync(new URL(`../../${path}`, import.meta.url), 'utf8')

describe('docs/options.md', () => {
  const page = read('docs/options.md')

  it('has every option of a server with its default', () => {
    const plain = Object.entries(defaultTuning).filter(([, value]) => ['number', 'boolean'].includes(typeof value))
    const { everyEntries, everyBytes } = defaultSnapshots
    expect(defaultsIn(page)).toEqual({
      ...Object.fromEntries(plain),
      forwardProposals: false,
      'snapshots.everyEntries': everyEntries,
      'snapshots.everyBytes': everyBytes,
    })
  })

  it('has those that are neither a number nor true or false', () => {
    const { min, max } = defaultTuning.electionTimeoutMs
    expect(page).toContain(`| \`electionTimeoutMs\` | ${min} to ${max} |`)
    expect(page).toContain('| `leases` | null |')
  })
})

describe('docs/store-reference.md', () => {
  const section = (heading: string): string => read('docs/store-reference.md').split(`# ${heading}\n`)[1]!.split('\n#')[0]!

  it('has every limit of `serveStore` and `connectStore` with its default', () => {
    const { port: _, ...tuning } = tunedServeStore({ port: 0 })
    const { maxPending, connectTimeoutMs } = tunedConnect({ url: 'ws://127.0.0.1', slices: {}, webSocket: WebSocket })
    expect(defaultsIn(section('Options of `serveStore`'))).toEqual(numbersIn(tuning))
    expect(defaultsIn(section('Options of `connectStore`'))).toEqual({ maxPending, connectTimeoutMs })
  })

  it('has the limits of a store with their defaults', () => {
    const store = tunedStore({ slices: {} } as never)
    const { sessionTtlMs, hashCheckMs, drainMs } = store
    const limits = Object.fromEntries(Object.entries(numbersIn(store)).filter(([name]) => /^max(?!StateBytes)/.test(name)))
    expect(defaultsIn(section('Options of a store'))).toMatchObject({ ...limits, sessionTtlMs, hashCheckMs, drainMs })
  })

  it('has the limits of healing and of a simulation with their defaults', () => {
    const [{ removeAfterMs: _, ...healing }, { eventuallyMs: __, startsAt: ___, ...simulation }] = [defaultHealing, simulationDefaults]
    expect(defaultsIn(section('Healing'))).toEqual(healing)
    expect(defaultsIn(section('Options of a simulation'))).toEqual(simulation)
  })
})
