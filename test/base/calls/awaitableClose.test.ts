import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, describe, expect, it, jest } from '@jest/globals'
import { firstValueFrom } from 'rxjs'
import { createRaft, leaderAmong, memoryNetwork, memoryStorage, scanMachine } from '../../../streams/index.js'
import { openStore } from '../../../streams/node.js'
import { last } from '../../products/kv/server/cluster.js'
import { offlinePage, plainCluster, storeCluster, sum } from './scenes.js'

const ids = ['n1', 'n2', 'n3']

const onDefaultClock = () => {
  const network = memoryNetwork()
  const stateMachine = scanMachine((total: number, n: number) => total + n, 0)
  const servers = ids.map((id) => createRaft({ id, network: network.join(id), storage: memoryStorage(ids), stateMachine }))
  for (const server of servers) server.start()
  return servers
}

afterEach(() => void jest.useRealTimers())

describe('`await close()`', () => {
  it('waits for the commands in flight, and gives the reason', async () => {
    const servers = onDefaultClock()
    const leader = await firstValueFrom(leaderAmong(servers))
    const inFlight = leader.propose(2).result()
    expect(await leader.close()).toEqual({ _tag: 'Closed' })
    for (const server of servers) server.kill()
    expect(await inFlight).toBe(2)
    expect(await servers.find((server) => server !== leader)!.close()).toEqual({ _tag: 'Killed' })
  })

  it.each([
    ['a server', plainCluster],
    ['a store', storeCluster],
  ])('resolves at %s if the virtual time stands still, and the close goes on when it moves', async (_, make) => {
    const { leader, run } = make()
    expect(await leader.close()).toEqual({ _tag: 'Closing' })
    run(5_000)
    expect(last(leader.stopped$)).toEqual({ _tag: 'Closed' })
  })

  it('resolves if fake timers stand still', async () => {
    jest.useFakeTimers()
    const servers = onDefaultClock()
    await jest.advanceTimersByTimeAsync(3_000)
    const leader = servers.find(({ role$ }) => last(role$) === 'Leader')!
    expect(await leader.close()).toEqual({ _tag: 'Closing' })
    await jest.advanceTimersByTimeAsync(3_000)
    expect(last(leader.stopped$)).toEqual({ _tag: 'Closed' })
    for (const server of servers) server.kill()
  })

  it('resolves if the fakes come after the start, and leave the monotonic time alone, as those of Node do', async () => {
    const servers = onDefaultClock()
    const leader = await firstValueFrom(leaderAmong(servers))
    // A real timer may still ring once, and that would be enough for a close that waits for nothing.
    for (const server of servers) if (server !== leader) server.kill()
    void leader
      .propose(1)
      .result()
      .catch(() => undefined)
    jest.useFakeTimers({ doNotFake: ['performance', 'hrtime'] })
    expect(await leader.close()).toEqual({ _tag: 'Closing' })
    for (const server of servers) server.kill()
  })

  it('waits for a real disk under fake timers, and a later failure still reaches the option `log`', async () => {
    const data = mkdtempSync(join(tmpdir(), 'rxraft-close-'))
    const messages: string[] = []
    const store = await openStore({ id: 'n1', peers: 'local', data, slices: { sum }, log: ({ message }) => void messages.push(message) })
    await store.dispatch(sum.added(1))
    jest.useFakeTimers()
    expect(await store.close()).toEqual({ _tag: 'Closed' })
    store.dispatch(sum.added(1))
    await jest.advanceTimersByTimeAsync(10)
    expect(messages.at(-1)).toMatch('A dispatch has ended as Stopped')
    rmSync(data, { recursive: true })
  })

  it('ends its wait at a signal', async () => {
    const servers = onDefaultClock()
    const leader = await firstValueFrom(leaderAmong(servers))
    expect(await leader.close().result({ signal: AbortSignal.abort() })).toEqual({ _tag: 'Closing' })
    for (const server of servers) server.kill()
  })

  it('resolves at a page', async () => {
    expect(await offlinePage().page.close()).toEqual({ _tag: 'Closed' })
  })
})
