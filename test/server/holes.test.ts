import { afterEach, beforeEach, describe, expect, it, jest } from '@jest/globals'
import { config, finalize, first, map, of, switchMap, timer } from 'rxjs'
import { createRaft, json, memoryNetwork, memoryStorage, utf8, VirtualScheduler } from '../../streams/index.js'
import { alone, cluster, now, type Options, seen, type Server, shouting, story } from './cluster.js'
import { commandsOf } from '../given.js'

let warnings: string[] = []
beforeEach(() => {
  warnings = []
  jest.spyOn(console, 'warn').mockImplementation((text: string) => warnings.push(text))
})
afterEach(() => {
  jest.restoreAllMocks()
  config.onUnhandledError = null
})

/** A server whose disk has three commands. It is not started. */
const restarted = (options: Partial<Options> | ((given: { scheduler: VirtualScheduler }) => Partial<Options>)) => {
  const { lead, create, run } = alone({ server: options })
  const former = lead()
  for (const letter of 'abc') former.propose(letter)
  run(100)
  former.kill()
  return { server: create('n1'), run }
}

describe('a snapshot that replaces commands', () => {
  const snapshots: NonNullable<Options['snapshots']> = { everyEntries: 2, take: (index) => of({ index, data: utf8.encode('state') }) }
  const afterRestart = (options: Partial<Options>) => {
    const { server, run } = restarted({ snapshots, ...options })
    server.start()
    run(20_000)
    const whileIdle = now(server.stopped$)
    const proposal = server.propose('d')
    run(100)
    return [whileIdle, now(proposal)?._tag, now(server.stopped$)]
  }
  const skipping: Options['stateMachine'] = (apply$) => shouting(apply$, null)

  it('stops the server at the first answer of a state machine that has not read it', () => {
    const reason = { _tag: 'StateMachineFailed', message: expect.stringMatching(/has not read its snapshot.*index 4.*snapshot\.data/) }
    expect(afterRestart({ stateMachine: skipping })).toMatchObject([undefined, 'Indeterminate', reason])
  })

  it('may be read as late as the first command, and not at all if it is empty', () => {
    const late: Options['stateMachine'] = (apply$, snapshot) =>
      apply$.pipe(map(({ index }) => ({ index, result: String(snapshot?.data.length) })))
    const empty = { ...snapshots, take: (index) => of({ index, data: new Uint8Array() }) } satisfies typeof snapshots
    for (const options of [{ stateMachine: late }, { stateMachine: skipping, snapshots: empty }])
      expect(afterRestart(options)).toEqual([undefined, 'Applied', undefined])
  })
})

describe('a state machine', () => {
  it('that first opens something gets its whole replay', () => {
    const commands: string[] = []
    const { server, run } = restarted(({ scheduler }) => ({
      maxAppliesPerTurn: 2,
      stateMachine: (apply$) =>
        timer(900, scheduler).pipe(
          switchMap(() => apply$),
          map(({ index, command }) => ({ index, result: String(commands.push(command)) })),
        ),
    }))
    server.start()
    run(1_000)
    expect(commands.join('')).toBe('abcabc')
  })

  it("may take its commands from the server's apply$", () => {
    const { create, run } = alone()
    const server: Server = create('n1', { stateMachine: () => shouting(commandsOf(server), null) })
    server.start()
    run(1_000)
    const events = story(server.propose('a'))
    run(100)
    expect(events).toContain('Applied 2 A')
  })

  it('that throws is the cause of what its callers get, and is logged', async () => {
    const cause = new Error('no such account')
    const fail = () => {
      throw cause
    }
    const { lead, run } = alone({ server: { stateMachine: map(fail) } })
    const server = lead()
    const early = Promise.allSettled([server.propose('a').result(), server.propose('b', { signal: new AbortController().signal }).result()])
    run(100)
    const late = Promise.allSettled([server.propose('c').result(), server.readIndex().result(), server.transferLeadership().result()])
    expect([...(await early), ...(await late)].map((end) => 'reason' in end && (end.reason as Error).cause)).toEqual(Array(5).fill(cause))
    expect(warnings).toEqual([expect.stringContaining('Error: no such account, at')])
  })
})

describe('a subscriber', () => {
  const listCodec = json<number[]>()
  it.each([
    ['bytes', (bytes: Uint8Array) => bytes, Uint8Array.of(3, 1, 2)],
    ['JSON', listCodec.decode, listCodec.encode([3, 1, 2])],
  ])('changes neither the log nor the command of the state machine: %s', async (_, decode, bytes) => {
    const scheduler = new VirtualScheduler()
    const server = createRaft<number[] | Uint8Array, string, Uint8Array>({
      ...{ id: 'n1', scheduler, network: memoryNetwork({ scheduler }).join('n1'), storage: memoryStorage(['n1']) },
      codec: { encode: (given) => given, decode },
      stateMachine: map(({ index, command }) => ({ index, result: command.join() })),
    })
    commandsOf(server).subscribe(({ command }) => command.sort())
    server.changes().subscribe((change) => change._tag === 'Command' && change.command.sort())
    server.start()
    scheduler.runUntil(1_000)
    const result = server.propose(bytes).result()
    scheduler.runUntil(2_000)
    commandsOf(server).subscribe(({ command }) => command.sort())
    const late = seen(commandsOf(server), ({ command }) => command.join())
    scheduler.runUntil(3_000)
    expect([await result, late]).toEqual(['3,1,2', ['3,1,2']])
  })

  it('whose finalize throws does not keep the server from stopping', async () => {
    const server = alone().lead()
    const reported = new Promise((resolve) => (config.onUnhandledError = resolve))
    server.apply$.pipe(finalize(() => JSON.parse('?') as unknown)).subscribe()
    const others = seen(server.apply$)
    server.kill()
    expect([others, now(server.stopped$)]).toEqual([['|'], { _tag: 'Killed' }])
    expect(String(await reported)).toContain('SyntaxError')
  })

  it('that joins a proposal within one of its events gets each event once', () => {
    const { lead, run } = alone()
    const proposal$ = lead().propose('a')
    const events = story(
      proposal$.pipe(
        first(),
        switchMap(() => proposal$),
      ),
    )
    run(100)
    expect(events).toEqual(['Appended 2', 'Committed 2', 'Applied 2 A', '|'])
  })
})

describe('proposals that wait for a leader, as those of openRaft do,', () => {
  const waiting = () => {
    const options = { forwardProposals: true, leaderWaitMs: 5_000, maxProposals: 2 }
    const { servers, run } = cluster({ server: options })
    const server = servers[0]!
    server.start()
    const stories = ['a', 'b', 'c'].map((command) => (run(1_000), story(server.propose(command))))
    return { servers, server, run, ends: () => stories.map((events) => events.at(-2)) }
  }

  it('are applied in their order', () => {
    const { servers, run, ends } = waiting()
    for (const server of servers) server.start()
    run(10_000)
    expect(ends()).toEqual(['Applied 2 A', 'Applied 3 B', 'Overloaded maxProposals'])
  })

  it('are refused, each at its own limit, or when the server stops', () => {
    const { server, run, ends } = waiting()
    run(3_500)
    server.kill()
    expect(ends()).toEqual(['NotLeader null', 'Stopped', 'Overloaded maxProposals'])
  })
})
