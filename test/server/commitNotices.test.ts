import { describe, expect, it } from '@jest/globals'
import { filter } from 'rxjs'
import { simulate } from 'rxraft/testing'
import type { Message } from '../../src/raft/messages.js'
import type { Inspection } from '../../streams/loop/run.js'
import { acceptsTrace } from '../../streams/testing/trace/figure2/accepts.js'
import { lineOf } from '../../streams/testing/trace/lineOf.js'
import { cluster, now } from './cluster.js'

const isNotice = (message: Message) => message._tag === 'AppendEntries' && message.seq === 0

/** n1 leads. `settings` has `oneWayCommits` of each server. */
const started = (settings: ReadonlyArray<boolean>, isLost = (_: Message) => false) => {
  const { create, network, run } = cluster({ network: { delayMs: { min: 1, max: 1 } } })
  const steps: Inspection[] = []
  const servers = settings.map((oneWayCommits, i) => {
    const port = network.join(`n${i + 1}`)
    const lossy: typeof port = (message$, user) => port(message$.pipe(filter((message) => !isLost(message))), user)
    const server = create(`n${i + 1}`, { oneWayCommits, network: lossy, electionPriority: i === 0 ? 100 : 0 })
    server.inspect$.subscribe((step) => steps.push(step))
    server.start()
    return server
  })
  run(2_000)
  const leader = servers[0]!
  const effectsOfCommand = () => {
    const first = steps.length
    leader.propose('x')
    run(10)
    return steps.slice(first).flatMap(({ effects }) => effects)
  }
  effectsOfCommand()
  return { leader, steps, run, effectsOfCommand, applied: () => servers.map(({ state$ }) => now(state$)!.lastApplied) }
}

describe('oneWayCommits', () => {
  it.each([
    [[true, true, true], 6],
    [[true, true, false], 7],
    [[true, false, false], 8],
    [[false, true, true], 8],
  ])('at the servers %j makes a command cost %d messages, in a trace that Figure 2 allows', (settings, count) => {
    const { effectsOfCommand, applied, steps, leader } = started(settings)
    expect(effectsOfCommand().filter(({ _tag }) => _tag === 'Send')).toHaveLength(count)
    expect(applied()).toEqual([3, 3, 3])
    expect(now(leader.state$)!.role).toMatchObject({ followers: [{ inflight: [] }, { inflight: [] }] })
    expect(acceptsTrace(steps.map(lineOf))).toMatchObject({ _tag: 'Accepted' })
  })

  it('sends the notices before the leader applies', () => {
    const effects = started([true, true, true]).effectsOfCommand()
    const order = effects.filter((effect) => effect._tag === 'Apply' || (effect._tag === 'Send' && isNotice(effect.message)))
    expect(order.map(({ _tag }) => _tag)).toEqual(['Send', 'Send', 'Apply', 'Apply', 'Apply'])
  })

  it.each([1, 2, 3, 4])('is safe under random faults, seed %d', (seed) => {
    expect(simulate(seed, { forMs: 10_000, tuning: { oneWayCommits: true } }).violation).toBeNull()
  })

  it('leaves a lost notice to the next heartbeat', () => {
    const { applied, run } = started([true, true, true], isNotice)
    expect(applied()).toEqual([2, 1, 1])
    run(100)
    expect(applied()).toEqual([2, 2, 2])
  })

  it('confirms no read by the answer to a notice', () => {
    let lastAnswered = Infinity
    const { leader, run } = started([true, false, false], (message) => message._tag === 'AppendEntriesReply' && message.re > lastAnswered)
    const proposal = leader.propose('y')
    run(0)
    lastAnswered = now(leader.state$)!.counters.messages
    const read = leader.readIndex()
    run(50)
    expect([now(proposal)?._tag, now(read)]).toEqual(['Applied', undefined])
  })
})
