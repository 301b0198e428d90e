import { describe, expect, it } from '@jest/globals'
import { InvalidOption } from '../../../src/options/invalidOption.js'
import { appliedTexts } from '../../given.js'
import { now, story } from '../../server/cluster.js'
import { browser, clusterOf, type Tab } from './browser.js'

const commandsOf = ({ server }: Tab) => appliedTexts(server)

/** Three tabs, of which the first one leads. */
const threeTabs = () => {
  const { open, run, scheduler } = browser()
  const tabs = [open(), open(), open()] as const
  run(5_000)
  expect(tabs.map(clusterOf)).toEqual(new Array(3).fill('n1 of n1 n2 n3'))
  return { open, run, scheduler, tabs }
}

describe('the members are the open tabs', () => {
  it('the first one founds the cluster, and the others join', () => {
    const { open, run } = browser()
    const first = open()
    run(3_000)
    expect(clusterOf(first)).toBe('n1 of n1')
    const second = open()
    run(2_000)
    expect([first, second].map(clusterOf)).toEqual(['n1 of n1 n2', 'n1 of n1 n2'])
  })

  it('one that is closed is removed', () => {
    const { run, tabs } = threeTabs()
    tabs[2].close()
    run(3_000)
    expect(clusterOf(tabs[0])).toBe('n1 of n1 n2')
  })

  it('one that is loaded again soon stays a member, under its name', () => {
    const { open, run, tabs } = threeTabs()
    const { lastIndex } = now(tabs[0].server.state$)!.log
    tabs[2].close()
    tabs[1].close()
    run(300)
    const again = open(tabs[2].memory)
    const other = open(tabs[1].memory)
    run(5_000)
    expect([again, other].map(({ server }) => server.id)).toEqual(['n3', 'n2'])
    expect(clusterOf(again)).toBe('n1 of n1 n2 n3')
    expect(now(again.server.state$)!.log.lastIndex).toBe(lastIndex)
  })

  it('one more than nine waits until another one is closed', () => {
    const { open, run } = browser()
    const tabs = Array.from({ length: 10 }, () => open())
    run(20_000)
    expect(tabs.map(({ servers }) => servers.length)).toEqual([1, 1, 1, 1, 1, 1, 1, 1, 1, 0])
    tabs[4]!.close()
    run(5_000)
    expect(tabs[9]!.server.id).toBe('n5')
    expect(clusterOf(tabs[9]!)).toBe('n1 of n1 n2 n3 n4 n5 n6 n7 n8 n9')
  })

  it('one that waits and is closed starts no server later', () => {
    const { open, run } = browser()
    const tabs = Array.from({ length: 10 }, () => open())
    run(1_000)
    tabs[9]!.leave()
    tabs[4]!.close()
    run(5_000)
    expect(tabs[9]!.servers).toEqual([])
  })
})

describe('a hidden leader', () => {
  it('hands over to a tab that the user can see, long before an election timeout', () => {
    const { run, tabs } = threeTabs()
    tabs[1].hide()
    run(1_000)
    tabs[0].hide()
    run(600)
    expect(tabs.map(clusterOf)).toEqual(new Array(3).fill('n3 of n1 n2 n3'))
  })

  it('leads on while all tabs are hidden, and hands over to the first one that is shown', () => {
    const { run, tabs } = threeTabs()
    for (const tab of tabs) tab.hide()
    run(60_000)
    expect(clusterOf(tabs[0])).toBe('n1 of n1 n2 n3')
    tabs[1].show()
    run(600)
    expect(clusterOf(tabs[0])).toBe('n2 of n1 n2 n3')
  })
})

describe('when the open tabs are not a majority', () => {
  it('the last one runs the servers of the closed ones until they are removed', () => {
    const { run, tabs } = threeTabs()
    const written = story(tabs[0].server.propose('before'))
    run(100)
    expect(written.at(-1)).toBe('|')
    tabs[0].close()
    tabs[1].close()
    run(15_000)
    expect(clusterOf(tabs[2])).toBe('n3 of n3')
    expect(tabs[2].servers.map((server) => now(server.stopped$)?._tag ?? 'runs')).toEqual(['runs', 'Closed', 'Closed'])
    expect(commandsOf(tabs[2])).toEqual(['before'])
  })

  it('a tab finds what all wrote that were closed, whichever was the last', () => {
    const { open, run, tabs } = threeTabs()
    tabs[0].close()
    run(10_000)
    tabs[1].close()
    run(15_000)
    tabs[2].server.propose('by the last one')
    run(100)
    tabs[2].close()
    const next = open()
    run(20_000)
    expect([next.server.id, clusterOf(next)]).toEqual(['n1', 'n1 of n1'])
    expect(commandsOf(next)).toEqual(['by the last one'])
  })
})

it('a tab that was never a member finds what the founder wrote', () => {
  const { open, run } = browser()
  const founder = open()
  run(3_000)
  founder.server.propose('before')
  run(100)
  founder.close()
  const next = open({ name: 'n2' })
  run(20_000)
  expect(clusterOf(next)).toBe('n2 of n2')
  expect(commandsOf(next)).toEqual(['before'])
})

it('a server may be a part of something else, such as a store', () => {
  const { open, run } = browser()
  const calls: string[] = []
  const around = (raft: Tab['server']) => ({
    raft,
    start: () => {
      calls.push('start')
      raft.start()
    },
    close: () => {
      calls.push('close')
      return raft.close()
    },
  })
  const tab = open({ name: null }, {}, around)
  run(3_000)
  expect([clusterOf(tab), calls]).toEqual(['n1 of n1', ['start']])
  tab.leave()
  expect([now(tab.server.stopped$)?._tag, calls]).toEqual(['Closed', ['start', 'close']])
})

it('an option that cannot work is reported, and the name is free again', () => {
  const { open, run } = browser()
  const failures: unknown[] = []
  open({ name: null }, { heartbeatMs: 0 }).failed$.subscribe((failure) => failures.push(failure))
  expect(failures).toEqual([expect.any(InvalidOption)])
  run(1_000)
  expect(open().server.id).toBe('n1')
})

it('a page that leaves hands over, and its name is free when its server has closed', () => {
  const { open, run, tabs } = threeTabs()
  tabs[0].leave()
  const next = open()
  expect(next.server.id).toBe('n4')
  run(200)
  expect(clusterOf(tabs[1])).toMatch(/^n[23] of/)
  run(5_000)
  expect(clusterOf(tabs[1])).toMatch(/ of n2 n3 n4$/)
  expect(open().server.id).toBe('n1')
})
