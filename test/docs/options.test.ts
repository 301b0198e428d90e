import { readFileSync } from 'node:fs'
import { describe, expect, it } from '@jest/globals'
import { WebSocket } from 'ws'
import { defaultHealing } from '../../src/raft/autopilot/healing.js'
import { defaultTuning } from '../../streams/server/options/options.js'
import { defaultSnapshots } from '../../streams/sinks/snapshotPolicy.js'
import { resolvedServeStore } from '../../streams/products/store/serve/options.js'
import { resolvedStore } from '../../streams/products/store/options.js'
import { resolvedConnect } from '../../streams/products/store/page/options.js'
import { defaults as simulationDefaults } from '../../streams/products/store/simulate/options.js'
import { defaultsIn, numbersIn } from './defaults.js'
import { defaultStateLimit } from '../../streams/products/store/log/warnings.js'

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

describe('the references of the store', () => {
  const section = (page: string, heading: string): string => read(`docs/${page}.md`).split(`# ${heading}\n`)[1]!.split('\n#')[0]!

  it('have every option and limit of stores and pages with its default, and all limits in one table', () => {
    const { port: _, heartbeatMs, reauthenticateMs, ...serveLimits } = numbersIn(resolvedServeStore({ port: 0, authenticate: () => true }))
    const { maxPending, connectTimeoutMs } = resolvedConnect({ url: 'ws://127.0.0.1', slices: {}, webSocket: WebSocket })
    expect(defaultsIn(section('pages-reference', 'Options of `serveStore`'))).toEqual({ heartbeatMs, reauthenticateMs })
    expect(defaultsIn(section('pages-reference', 'Options of `connectStore`'))).toEqual({ connectTimeoutMs })

    const store = resolvedStore({ slices: {} } as never)
    const { sessionTtlMs, hashCheckMs, drainMs } = store
    expect(defaultsIn(section('store-reference', 'Options of a store'))).toMatchObject({ sessionTtlMs, hashCheckMs, drainMs })

    const storeLimits = Object.fromEntries(Object.entries(numbersIn(store)).filter(([name]) => name.startsWith('max')))
    const { maxCommandBytes, maxReads, maxLogBytes } = defaultTuning
    const maxStateBytes = defaultStateLimit(undefined)
    const limits = defaultsIn(section('production', 'Limits'))
    expect(limits).toEqual({ ...serveLimits, ...storeLimits, maxStateBytes, maxCommandBytes, maxReads, maxLogBytes })
    expect(section('production', 'Limits')).toContain(`one page, and its default is ${maxPending.toLocaleString('en')} |`)
  })

  it('have the limits of healing and of a simulation with their defaults', () => {
    const [{ removeAfterMs: _, ...healing }, { eventuallyMs: __, startsAt: ___, ...simulation }] = [defaultHealing, simulationDefaults]
    expect(defaultsIn(section('healing', 'Healing'))).toEqual(healing)
    expect(defaultsIn(section('simulate-store-reference', 'Options of a simulation'))).toEqual(simulation)
  })
})
