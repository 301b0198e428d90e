import { describe, expect, it } from '@jest/globals'
import { cluster, leading, now, seen, story } from './cluster.js'
import { commandsOf } from '../given.js'

const server = { forwardProposals: true }

describe('a follower with forwardProposals', () => {
  it('reports all its stages, with the result of its own state machine', () => {
    const { elect, run } = cluster({ server })
    const { leader, followers } = elect()
    const here = followers[0]!
    const applied = seen(commandsOf(here), ({ command }) => command)
    const reported = story(here.propose('hello'))
    run(100)
    expect(reported).toEqual(['Appended 2', 'Committed 2', 'Applied 2 HELLO', '|'])
    expect(applied).toEqual(['hello'])
    expect(now(leader.state$)!.log.lastIndex).toBe(2)
  })

  it('keeps the order of proposals, in one batch at a time', () => {
    const { elect, run } = cluster({ server: { ...server, maxEntriesPerMessage: 7 } })
    const { followers } = elect()
    const here = followers[0]!
    const batches: number[] = []
    here.inspect$.subscribe(({ event }) => event._tag === 'Proposed' && batches.push(event.commands.length))
    const applied = seen(commandsOf(here), ({ command }) => command)
    const commands = Array.from({ length: 20 }, (_, i) => `${i}`)
    const stories = commands.map((command) => story(here.propose(command)))
    run(300)
    expect(batches).toEqual([7, 7, 6])
    expect(applied).toEqual(commands)
    expect(stories.map(({ length }) => length)).toEqual(commands.map(() => 4))
  })

  it('sends at most maxBytesPerMessage at a time, and a longer command alone', () => {
    const { elect, run } = cluster({ server: { ...server, maxBytesPerMessage: 10 } })
    const { followers } = elect()
    const batches: number[] = []
    followers[0]!.inspect$.subscribe(({ event }) => event._tag === 'Proposed' && batches.push(event.commands.length))
    for (const length of [5, 5, 1, 50, 1]) followers[0]!.propose('x'.repeat(length))
    run(300)
    expect(batches).toEqual([2, 1, 1, 1])
  })

  it('refuses without a leader, and when the leader is full', () => {
    const { elect, run, servers } = cluster({ server: { ...server, maxUncommittedEntries: 1 } })
    servers[0]!.start()
    run(10)
    const early = story(servers[0]!.propose('early'))
    run(10)
    expect(early).toEqual(['NotLeader null', '|'])
    const { followers } = elect()
    const stories = ['a', 'b'].map((command) => story(followers[0]!.propose(command)))
    run(100)
    expect(stories).toEqual([
      ['Appended 2', 'Committed 2', 'Applied 2 A', '|'],
      ['Overloaded maxUncommittedEntries', '|'],
    ])
  })

  it('does not know the outcome if the leader crashes; the next leader accepts the next proposal', () => {
    const { elect, run, servers } = cluster({ server })
    const { leader, followers } = elect()
    const here = followers[0]!
    leader.kill()
    const lost = story(here.propose('lost'))
    run(3_000)
    expect(lost).toEqual(['Indeterminate null', '|'])
    expect(leading(servers.filter(({ id }) => id !== leader.id))).toBeDefined()
    const next = story(here.propose('next'))
    run(300)
    expect(next.slice(-2)).toEqual([expect.stringMatching(/^Applied \d+ NEXT$/), '|'])
  })

  it('appends what waits when it becomes the leader', () => {
    const { elect, run } = cluster({ server })
    const { leader, followers } = elect()
    const here = followers[0]!
    leader.transferLeadership(here.id)
    const stories: string[][] = []
    for (let i = 0; i < 100; i++) {
      stories.push(story(here.propose(`${i}`)))
      run(1)
    }
    run(300)
    expect(now(here.role$)).toBe('Leader')
    const endings = stories.map((events) => events.at(-2)!.split(' ')[0])
    expect(new Set(endings)).toEqual(new Set(['Applied']))
  })
})

describe('whatever the network does', () => {
  it('answers in another order lose no result', () => {
    const { elect, run } = cluster({ server, network: { delayMs: { min: 1, max: 40 }, reordering: 1 } })
    const { leader, followers } = elect()
    const here = followers[0]!
    const stories: string[][] = []
    for (let i = 0; i < 100; i++) {
      stories.push(story(here.propose(`${i}`)))
      run(60)
    }
    run(300)
    expect(now(here.leader$)).toBe(leader.id)
    expect(stories.filter((events) => !events.at(-2)!.startsWith('Applied'))).toEqual([])
    expect(stories.every(([first, second]) => first!.startsWith('Appended') && second!.startsWith('Committed'))).toBe(true)
  })

  it.each([1, 2, 3, 4, 5, 6])('no command is applied twice, or after it was refused (seed %i)', (seed) => {
    const faults = { delayMs: { min: 1, max: 60 }, reordering: 0.3, duplication: 0.3, loss: 0.05 }
    const { elect, run, network, servers } = cluster({ seed, server, network: faults })
    elect()
    const applied = servers.map((server) => seen(commandsOf(server), ({ command }) => command))
    const ended = new Map<string, string>()
    for (let i = 0; i < 400; i++) {
      const command = `${i}`
      const at = servers[i % servers.length]!
      at.propose(command).subscribe((event) => ended.set(command, event._tag))
      if (i % 100 === 50) network.isolate(servers[(i / 50) % servers.length]!.id)
      if (i % 100 === 99) network.heal()
      run(10)
    }
    network.setFaults({ loss: 0, duplication: 0 })
    run(5_000)
    const log = applied[0]!
    expect(applied.slice(1)).toEqual([log, log])
    expect(new Set(log).size).toBe(log.length)
    const of = (tag: string): ReadonlyArray<string> => [...ended].filter(([, last]) => last === tag).map(([command]) => command)
    expect([...ended.values()].filter((tag) => tag === 'Appended' || tag === 'Committed')).toEqual([])
    expect(of('Applied').filter((command) => !log.includes(command))).toEqual([])
    expect([...of('NotLeader'), ...of('Overloaded'), ...of('Transferring')].filter((command) => log.includes(command))).toEqual([])
    expect(of('Applied').length).toBeGreaterThan(50)
  })
})
