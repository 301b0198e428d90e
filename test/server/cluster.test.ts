import { describe, expect, it } from '@jest/globals'
import { map, take } from 'rxjs'
import { printStep } from '../../src/raft/print.js'
import { leaderAmong } from '../../streams/server/leaderAmong.js'
import { alone, cluster, leading, now, seen, type Server, story } from './cluster.js'
import { commandsOf } from '../given.js'

const commands = (server: Server): string[] => seen(commandsOf(server), ({ index, command }) => `${index} ${command}`)
const numbered = (from: number, count: number): string[] => Array.from({ length: count }, (_, i) => `${from + i} c${i}`)

describe('three servers', () => {
  it('elect one of them, and all know it', () => {
    const { servers, elect } = cluster()
    const { leader } = elect()
    expect(servers.map(({ leader$ }) => now(leader$))).toEqual([leader.id, leader.id, leader.id])
    expect(servers.map(({ role$ }) => now(role$)).sort()).toEqual(['Follower', 'Follower', 'Leader'])
    expect(now(leaderAmong(servers))).toBe(leader)
  })

  it('report the progress of a command, and apply it everywhere', () => {
    const { servers, elect, run } = cluster()
    const { leader } = elect()
    const applied = servers.map(commands)
    const reported = story(leader.propose('hello'))
    expect(reported).toEqual([])
    run(500)
    expect(reported).toEqual(['Appended 2', 'Committed 2', 'Applied 2 HELLO', '|'])
    expect(applied).toEqual([['2 hello'], ['2 hello'], ['2 hello']])
  })

  it('apply what is proposed in one order, through loss, doubling and reordering', () => {
    const { servers, network, elect, run } = cluster({ network: { loss: 0.05, duplication: 0.05, reordering: 0.1 } })
    const { leader } = elect()
    const applied = servers.map(commands)
    const reported = numbered(0, 50).map((_, i) => {
      run(10)
      return story(leader.propose(`c${i}`))
    })
    run(5_000)
    expect(reported.map((events) => events.at(-2))).toEqual(reported.map((_, i) => `Applied ${i + 2} C${i}`))
    expect(applied).toEqual([1, 2, 3].map(() => numbered(2, 50)))
    const { lost, duplicated, reordered } = network.stats
    expect(Math.min(lost, duplicated, reordered)).toBeGreaterThan(0)
  })

  it('refuse a command when they do not lead, and name the leader', () => {
    const { elect, run } = cluster()
    const { leader, followers } = elect()
    const reported = followers.map((follower) => story(follower.propose('hello')))
    run(1)
    expect(reported).toEqual([1, 2].map(() => [`NotLeader ${leader.id}`, '|']))
  })

  it('do not know the fate of entries of a leader that was cut off: it steps down', () => {
    const { network, servers, elect, run } = cluster()
    const { leader, followers } = elect()
    network.isolate(leader.id)
    const lost = story(leader.propose('lost'))
    run(3_000)
    expect(lost).toEqual(['Appended 2', 'Indeterminate 2', '|'])
    expect(now(leader.role$)).not.toBe('Leader')
    const kept = story(leading(followers).propose('kept'))
    run(500)
    expect(kept.at(-2)).toBe('Applied 3 KEPT')
    const applied = commands(leader)
    network.heal()
    run(500)
    expect(lost).toEqual(['Appended 2', 'Indeterminate 2', '|'])
    expect(applied).toEqual(['3 kept'])
    expect(new Set(servers.map(({ leader$ }) => now(leader$))).size).toBe(1)
  })

  it('go on without one of them, which catches up when it comes back, from its own disk', () => {
    const { servers, create, elect, run } = cluster()
    const { leader, followers } = elect()
    story(leader.propose('c0'))
    run(500)
    followers[0]!.kill()
    story(leader.propose('c1'))
    run(500)
    const again = create(followers[0]!.id)
    const applied = commands(again)
    again.start()
    run(1_000)
    expect(applied).toEqual(numbered(2, 2))
    expect(servers.map(({ state$ }) => now(state$)?.log.lastIndex)).toContain(3)
  })

  it('the same seed twice gives the same history; another seed gives another', () => {
    const history = (seed: number): string => {
      const { servers, run } = cluster({ seed, network: { loss: 0.05, duplication: 0.05, reordering: 0.1 }, storage: { writeMs: 2 } })
      const lines: string[] = []
      for (const server of servers) {
        server.inspect$.subscribe(({ at, event, after, effects }) => lines.push(`${at} ${printStep(event, { server: after, effects })}`))
        server.start()
      }
      for (let i = 0; i < 20; i++) {
        run(150)
        for (const server of servers) server.propose(`c${i}`)
      }
      return lines.join('\n')
    }
    expect(history(7).length).toBeGreaterThan(10_000)
    expect(history(7)).toBe(history(7))
    expect(history(8)).not.toBe(history(7))
  })
})

describe('apply$', () => {
  it('has each command once, in order, also those before the subscription', () => {
    const { elect, run } = cluster()
    const { leader, followers } = elect()
    leader.propose('early')
    run(500)
    const applied = commands(followers[0]!)
    for (let i = 0; i < 5; i++) leader.propose(`c${i}`)
    run(500)
    expect(applied).toEqual(['2 early', ...numbered(3, 5)])
  })

  it('gives each subscriber every command once, whenever it comes', () => {
    const { lead, run } = alone()
    const server = lead()
    const before = commands(server)
    const within: string[][] = []
    // The subscription is made while a command is being applied.
    server.apply$.subscribe(({ index }) => index === 3 && within.push(commands(server)))
    for (let i = 0; i < 6; i++) server.propose(`c${i}`)
    run(10)
    const after = commands(server)
    server.propose('c6')
    run(10)
    expect([before, ...within, after]).toEqual(Array(3).fill(numbered(2, 7)))
  })

  it('gives only as many commands of the log as are taken', () => {
    const { lead, run } = alone()
    const server = lead()
    for (let i = 0; i < 6; i++) server.propose(`c${i}`)
    run(10)
    const indexes = seen(server.apply$.pipe(take(2)), ({ index }) => index)
    run(10)
    expect(indexes).toEqual([2, 3, '|'])
  })
})

describe('proposing', () => {
  it('from within apply$ is like any other', () => {
    const { elect, run } = cluster()
    const { leader } = elect()
    const applied = commands(leader)
    const stories: string[][] = []
    commandsOf(leader).subscribe(({ command }) => {
      if (command.length < 4) stories.push(story(leader.propose(`${command}i`)))
    })
    leader.propose('h')
    run(1_000)
    expect(applied).toEqual(['2 h', '3 hi', '4 hii', '5 hiii'])
    expect(stories.map((events) => events.at(-2))).toEqual(['Applied 3 HI', 'Applied 4 HII', 'Applied 5 HIII'])
  })

  it('from within state$ too: at the very step that makes a server leader', () => {
    const { servers, elect } = cluster()
    const stories: string[][] = []
    for (const server of servers) {
      server.state$.pipe(map(({ role }) => role._tag)).subscribe((role) => {
        if (role === 'Leader' && stories.length === 0) stories.push(story(server.propose('first')))
      })
    }
    elect()
    expect(stories).toEqual([['Appended 2', 'Committed 2', 'Applied 2 FIRST', '|']])
  })

  it('happens at the call: unsubscribing does not undo it, and subscribing does not repeat it', () => {
    const { servers, elect, run } = cluster()
    const { leader } = elect()
    const applied = commands(leader)
    leader.propose('unwatched')
    const proposal = leader.propose('watched')
    proposal.subscribe().unsubscribe()
    proposal.subscribe()
    run(500)
    proposal.subscribe()
    run(500)
    expect(applied).toEqual(['2 unwatched', '3 watched'])
    expect(servers.map(({ state$ }) => now(state$)?.log.lastIndex)).toEqual([3, 3, 3])
  })

  it('a burst is one message to each follower', () => {
    const { elect, run } = cluster()
    const { leader } = elect()
    run(90)
    const sent: number[] = []
    leader.inspect$.subscribe(({ effects }) => {
      for (const effect of effects)
        if (effect._tag === 'Send' && effect.message._tag === 'AppendEntries' && effect.message.entries.length > 0)
          sent.push(effect.message.entries.length)
    })
    for (let i = 0; i < 100; i++) leader.propose(`c${i}`)
    run(50)
    expect(sent).toEqual([100, 100])
  })
})
