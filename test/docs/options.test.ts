import { describe, expect, it } from '@jest/globals'
import { WebSocket } from 'ws'
import { defaultHealing } from '../../src/raft/autopilot/healing.js'
import { defaultTuning } from '../../streams/server/options/options.js'
import { defaultSnapshots } from '../../streams/sinks/snapshotPolicy.js'
import { resolvedServeStore } from '../../streams/products/store/serve/options.js'
import { resolvedStore } from '../../streams/products/store/options.js'
import { resolvedConnect } from '../../streams/products/store/page/options.js'
import { defaults as simulationDefaults } from '../../streams/products/store/simulate/options.js'
import { defaultStateLimit } from '../../streams/products/store/log/warnings.js'
import { apiEntries, statedDefaultsOf } from './api.js'
import { numbersIn } from './defaults.js'

const descriptionOf = (option: string) => apiEntries().find(({ name }) => name === option)?.description

describe('the doc comments state the defaults that the code has', () => {
  it('for a server', () => {
    const plain = Object.entries(defaultTuning).filter(([, value]) => ['number', 'boolean'].includes(typeof value))
    expect(statedDefaultsOf('RaftOptions')).toMatchObject({ ...Object.fromEntries(plain), forwardProposals: false })
  })

  it('for the options of a server that are neither a number nor true or false', () => {
    const { min, max } = defaultTuning.electionTimeoutMs
    expect(descriptionOf('RaftOptions.electionTimeoutMs')).toContain(`Default ${min} to ${max}`)
    expect(descriptionOf('RaftOptions.leases')).toMatch(/Default:? `?null/)
  })

  it('for snapshots', () => {
    const { everyEntries, everyBytes } = defaultSnapshots
    expect(statedDefaultsOf('SnapshotOptions')).toMatchObject({ everyEntries, everyBytes })
  })

  it('for a store', () => {
    const store = resolvedStore({ slices: {} } as never)
    const { sessionTtlMs, hashCheckMs, drainMs } = store
    const limits = Object.fromEntries(Object.entries(numbersIn(store)).filter(([name]) => name.startsWith('max')))
    expect(descriptionOf('StoreOptions.maxStateBytes')).toMatch(new RegExp(`Default.* ${defaultStateLimit(undefined) / 2 ** 20} MiB`))
    expect(statedDefaultsOf('StoreOptions')).toMatchObject({ ...limits, sessionTtlMs, hashCheckMs, drainMs })
  })

  it('for serveStore', () => {
    const { port: _, ...defaults } = numbersIn(resolvedServeStore({ port: 0, authenticate: () => true }))
    expect(statedDefaultsOf('ServeStoreOptions')).toMatchObject(defaults)
  })

  it('for connectStore', () => {
    const { maxPending, connectTimeoutMs } = resolvedConnect({ url: 'ws://127.0.0.1', slices: {}, webSocket: WebSocket })
    expect(statedDefaultsOf('ConnectOptions')).toMatchObject({ maxPending, connectTimeoutMs })
  })

  it('for healing', () => {
    const { removeAfterMs: _, ...healing } = defaultHealing
    expect(statedDefaultsOf('Healing')).toMatchObject(healing)
  })

  it('for a simulation', () => {
    const { eventuallyMs: _, startsAt: __, ...simulation } = simulationDefaults
    expect(statedDefaultsOf('SimulateStoreOptions')).toMatchObject(simulation)
  })
})
