import { describe, expect, it } from '@jest/globals'
import { filter, from, NEVER, of, throwError } from 'rxjs'
import { noMembers } from '../../src/raft/state/configuration.js'
import { memoryNetwork } from '../../streams/network/memory/memoryNetwork.js'
import type { Answering } from '../../streams/server/options/asks.js'
import { createRaft } from '../../streams/server/createRaft.js'
import { memoryStorage } from '../../streams/storage/memory/memoryStorage.js'
import { VirtualScheduler } from '../../streams/base/time/heapScheduler.js'
import { seededRandom } from '../virtualTime.js'

const ids = ['n1', 'n2', 'n3']
const doubled: Answering = (question) => of(question.map((n) => n * 2))

/** Three servers in virtual time. A null lacks the option `answer`. */
const started = (answers: Readonly<Record<string, Answering | null>> = {}) => {
  const scheduler = new VirtualScheduler()
  const random = seededRandom(1)
  const network = memoryNetwork({ scheduler, random, delayMs: { min: 1, max: 5 } })
  const servers = ids.map((id, i) => {
    const answer = answers[id] === undefined ? doubled : answers[id]
    const storage = memoryStorage(ids, { incarnation: `${i}`.repeat(32) })
    return createRaft({ id, network: network.join(id), storage, scheduler, random, ...(answer && { answer }) })
  })
  for (const server of servers) server.start()
  const run = (ms: number): void => scheduler.runUntil(scheduler.now() + ms)
  run(3_000)
  const [n1, n2, n3] = servers as never as readonly [(typeof servers)[0], (typeof servers)[0], (typeof servers)[0]]
  const said = (asked: ReturnType<typeof n1.ask>): unknown[] => {
    const events: unknown[] = []
    asked!.subscribe({ next: (answer) => events.push([...answer]), complete: () => events.push('end') })
    return events
  }
  return { network, scheduler, run, said, servers, n1, n2, n3 }
}

const roleOf = ({ role$ }: ReturnType<typeof createRaft>): string => {
  let role = ''
  role$.subscribe((now) => (role = now)).unsubscribe()
  return role
}

describe('a server asks another', () => {
  it('and gets its answer, also if it does not lead', () => {
    const { run, said, servers } = started()
    const leader = servers.find((server) => roleOf(server) === 'Leader')!
    const followers = servers.filter((server) => server !== leader)
    const answers = [
      ...followers.map(({ id }, i) => said(leader.ask(id, Uint8Array.of(i)))),
      ...followers.map((one) => said(one.ask(leader.id, Uint8Array.of(4)))),
    ]
    run(50)
    expect(answers).toEqual([
      [[0], 'end'],
      [[2], 'end'],
      [[8], 'end'],
      [[8], 'end'],
    ])
  })

  it('not if that one, or this one, has no answers', () => {
    const { n1, n3 } = started({ n3: null })
    expect([n1.ask('n3', Uint8Array.of(1)), n3.ask('n1', Uint8Array.of(1)), n1.ask('n9', Uint8Array.of(1))]).toEqual([null, null, null])
  })

  it('and waits no longer when the question was probably lost', () => {
    const { n1, n2, network, run, said } = started({ n2: () => NEVER })
    const answer = said(n1.ask('n2', Uint8Array.of(1)))
    run(500)
    expect(answer).toEqual([])
    n2.kill()
    network.reset('n1', 'n2')
    run(50)
    expect(answer).toEqual(['end'])
  })

  it('also a new server that has no entry yet, if that follows it', () => {
    const { network, scheduler, run, said, servers } = started()
    const leader = servers.find((server) => roleOf(server) === 'Leader')!
    const joined = network.join('n4')
    const withoutEntries: typeof joined = (message$, user) =>
      from(joined(message$, user)).pipe(
        filter((event) => event._tag !== 'Received' || event.message._tag !== 'AppendEntries' || event.message.prevLogIndex > 0),
      )
    const storage = memoryStorage(noMembers, { incarnation: '4'.repeat(32) })
    createRaft({ id: 'n4', network: withoutEntries, storage, scheduler, random: seededRandom(4), answer: doubled }).start()
    leader.changeMembership({ add: ['n4'] })
    run(150)
    const answer = said(leader.ask('n4', Uint8Array.of(4)))
    run(50)
    expect([storage.stored().log.lastIndex, answer]).toEqual([0, [[8], 'end']])
  })

  it('or itself, in the same way', () => {
    const { n1, n2, said } = started({ n2: null })
    expect([said(n1.ask('n1', Uint8Array.of(4))), n2.ask('n2', Uint8Array.of(4))]).toEqual([[[8], 'end'], null])
  })

  it.each([
    ['fails', () => throwError(() => new Error('as told'))],
    [
      'throws',
      () => {
        throw new Error('as told')
      },
    ],
  ])('and an answer that %s stops no server', (_, answering) => {
    const { n1, n2, run, said } = started({ n2: answering })
    const answer = said(n1.ask('n2', Uint8Array.of(1)))
    run(50)
    let stopped = false
    n2.stopped$.subscribe(() => (stopped = true))
    expect([answer, stopped]).toEqual([[], false])
  })
})
