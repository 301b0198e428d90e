import { afterEach, beforeEach, describe, expect, it } from '@jest/globals'
import { cpSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { buffer } from 'node:stream/consumers'
import { EMPTY, filter, firstValueFrom, interval, lastValueFrom, type Observable, of, Subscription } from 'rxjs'
import { WebSocket } from 'ws'
import { serveStore } from '../../../streams/products/store/serve/serveStore.js'
import { utf8 } from '../../../streams/index.js'
import { diskStorage, type OpenError, openRaft, openStore, recoverCluster, restoreReplica } from '../../../streams/node.js'
import type { AppliedCommand, DurableStateMachine } from '../../../streams/stateMachine/durableStateMachine.js'
import { connectStore } from '../../../streams/products/store/page/connectStore.js'
import { freePorts } from '../../e2e/processes.js'
import { counter, ids } from '../../products/store/cluster.js'
import { ignoreStalls } from '../../stalls.js'

ignoreStalls()

let root: string
let lifetime: Subscription

beforeEach(() => {
  root = mkdtempSync(join(tmpdir(), 'rxraft-histories-'))
  lifetime = new Subscription()
})
afterEach(() => {
  lifetime.unsubscribe()
  rmSync(root, { recursive: true, force: true, maxRetries: 10 })
})

const kept = <S extends { kill(): void }>(server: S): S => {
  lifetime.add(() => server.kill())
  return server
}
const until = (isSo: () => boolean) => firstValueFrom(interval(20).pipe(filter(isSo)))
const at = (folder: string, id = 'n1', peers = 'local') => ({ id, peers, data: join(root, folder), log: null })

interface Closing {
  close(): Observable<unknown>
  backup(): AsyncIterable<Uint8Array>
}

/** Each closes the server of the folder `old`, and makes the folder `new` from what it has. */
const forks = {
  recovery: async (server: Closing) => {
    await lastValueFrom(server.close())
    await lastValueFrom(recoverCluster(join(root, 'new'), { from: diskStorage(join(root, 'old')) }))
  },
  restore: async (server: Closing) => {
    const bytes = await buffer(server.backup())
    await lastValueFrom(server.close())
    await restoreReplica(bytes, { id: at('new').id, data: at('new').data })
  },
}

describe.each(['recovery', 'restore'] as const)('after a %s', (how) => {
  const open = async (folder: string, everyEntries = 10_000) =>
    kept(await openStore({ ...at(folder), slices: { counter }, snapshots: { everyEntries } }))
  type Opened = Awaited<ReturnType<typeof open>>
  const serve = (store: Opened, port = 0) =>
    new Promise<number>((resolve) =>
      lifetime.add(serveStore(store, { port, authenticate: () => true }).subscribe(({ port: bound }) => resolve(bound))),
    )
  const visit = async (port: number) => {
    const page = connectStore({
      url: `ws://127.0.0.1:${port}`,
      slices: { counter },
      webSocket: WebSocket,
      reconnectMs: { min: 10, max: 50 },
    })
    lifetime.add(() => void page.close())
    await page.dispatch(counter.added(1)).result()
    return page
  }

  it.each([10_000, 2])(
    'a page does not take the session of another one (a snapshot every %i entries)',
    async (everyEntries) => {
      const first = await open('old', everyEntries)
      ;(await visit(await serve(first))).close()
      if (everyEntries === 2) await firstValueFrom(first.raft.state$.pipe(filter(({ log }) => log.base.index > 0)))
      await forks[how](first)

      const old = await open('old')
      const port = await serve(old)
      const pages = []
      for (let i = 0; i < 3; i++) pages.push(await visit(port))
      await old.dispatch(counter.added(0)).result()
      await old.dispatch(counter.added(0)).result()
      for (let i = 0; i < 3; i++) pages.push(await visit(port))
      await lastValueFrom(old.close())

      const store = await open('new')
      const other = await serve(store)
      for (let i = 0; i < 4; i++) pages.push(await visit(other))
      await store.dispatch(counter.added(0)).result()
      await store.dispatch(counter.added(0)).result()
      for (let i = 0; i < 4; i++) pages.push(await visit(other))
      await serve(store, port)
      for (const page of pages) await page.dispatch(counter.added(100)).result()
      expect(await store.read()).toEqual({ counter: 9 + 100 * pages.length })
    },
    30_000,
  )

  it('a position of the lost part is refused, although the same command has its index, and an earlier one goes on', async () => {
    const openLog = async (folder: string) => {
      const server = kept(await openRaft({ ...at(folder), codec: utf8 }))
      await until(() => server.health().isReady)
      return server
    }
    const first = await openLog('old')
    await first.propose('a').result()
    const shared = await firstValueFrom(first.changes())
    await forks[how](first)
    const [old, fresh] = [await openLog('old'), await openLog('new')]
    for (const server of [old, fresh]) for (const command of 'bbbb') await server.propose(command).result()
    const lost = await firstValueFrom(old.changes({ after: shared.position }).pipe(filter(({ index }) => index > shared.index + 3)))
    await expect(firstValueFrom(fresh.changes({ after: lost.position }))).rejects.toMatchObject({ reason: { _tag: 'OtherHistory' } })
    expect(await firstValueFrom(fresh.changes({ after: shared.position }))).toMatchObject({ command: 'b' })
  }, 30_000)
})

describe('the file of a state machine that has outlived its directory', () => {
  interface File {
    applied: AppliedCommand | null
  }
  const machineOf = (file: File): DurableStateMachine<string, null> => ({
    open: () =>
      of({
        applied: () => file.applied,
        apply: (commands) => {
          file.applied = commands.at(-1)!
          return of(commands.map(() => null))
        },
        sync: () => EMPTY,
        read: () => [],
        replace: () => EMPTY,
      }),
  })
  const open = async (file: File, ...where: Parameters<typeof at>) =>
    kept(await openRaft({ ...at(...where), codec: utf8, stateMachine: machineOf(file) }))
  const write = async (server: Awaited<ReturnType<typeof open>>) => {
    await until(() => server.health().isReady)
    for (const command of 'abc') await server.propose(command).result()
  }
  const failure = (message: RegExp) => ({ _tag: 'StateMachineFailed', message: expect.stringMatching(message) })

  it('stops the only founder of a new cluster, at each start', async () => {
    const file: File = { applied: null }
    await write(await open(file, 'old'))
    for (let start = 0; start < 2; start++)
      await expect(open(file, 'new')).rejects.toMatchObject({ reason: failure(/begins a new cluster/) })
  }, 30_000)

  it('stops one founder of three, and goes on in a replica that joins its own cluster again', async () => {
    const peers = (await freePorts(3)).map((port, i) => `${ids[i]!}=127.0.0.1:${port}`).join()
    const files = ids.map((): File => ({ applied: null }))
    const old = await Promise.all(ids.map((id, i) => open(files[i]!, `old-${id}`, id, peers)))
    await write(old[0]!)
    await until(() => files.every(({ applied }) => applied?.index === files[0]!.applied?.index))
    await lastValueFrom(old[2]!.close())
    old[2] = await open(files[2]!, 'again', 'n3', peers)
    await write(old[2])
    for (const server of old) await lastValueFrom(server.close())

    const fresh = await Promise.all(ids.map((id, i) => open(i === 2 ? files[2]! : { applied: null }, `new-${id}`, id, peers)))
    expect(await firstValueFrom(fresh[2]!.stopped$)).toMatchObject(failure(/begins a new cluster/))
  }, 60_000)

  it.each(['recovery', 'restore', 'copy'] as const)(
    'stops a server after a %s that lacks its last commands',
    async (how) => {
      const file: File = { applied: null }
      const first = await open(file, 'old')
      await write(first)
      await forks[how === 'copy' ? 'recovery' : how](first)
      if (how === 'copy') cpSync(join(root, 'old'), join(root, 'copy'), { recursive: true })
      await write(await open(file, 'old'))
      const stopped = await open(file, how === 'copy' ? 'copy' : 'new').then(
        (server) => firstValueFrom(server.stopped$),
        (error: unknown) => (error as OpenError).reason,
      )
      expect(stopped).toMatchObject(failure(/belongs to another cluster/))
    },
    30_000,
  )
})
