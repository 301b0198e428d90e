import { afterEach, beforeEach, expect, it } from '@jest/globals'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { filter, firstValueFrom, lastValueFrom, NEVER } from 'rxjs'
import { createKvServer } from '../../streams/products/kv/server/kvServer.js'
import { diskStorage } from '../../streams/storage/disk/diskStorage.js'
import { spoiling } from '../products/service/hashCheck/spoiling.js'
import { freePortBase, killAll, patient, run, start } from './processes.js'
import { agree, until } from './servers.js'

const ids = ['n1', 'n2', 'n3']

let cwd: string
beforeEach(async () => {
  cwd = await mkdtemp(join(tmpdir(), 'rxraft-hash-'))
})
afterEach(async () => {
  await killAll()
  await rm(cwd, { recursive: true })
})

/** Gives a server that does not run a snapshot with a wrong value, and with the right checksums. */
const spoil = async (id: string): Promise<void> => {
  const server = createKvServer({ id, network: () => NEVER, storage: diskStorage(join(cwd, id)), state: spoiling(id) })
  server.start()
  await firstValueFrom(server.store$.pipe(filter(({ revision }) => revision > 1)))
  await lastValueFrom(server.shrink())
  await lastValueFrom(server.close())
}

it.each([
  { state: 'memory', ofOthers: 'disk' },
  { state: 'disk', ofOthers: 'memory' },
])(
  'a server with other keys in $state stops serving, and comes back by `repair`',
  async ({ state, ofOthers }) => {
    const base = await freePortBase()
    const peers = ids.map((id, i) => `${id}=127.0.0.1:${base + 101 + i}/${base + 1 + i}`).join()
    const urls = ids.map((_, i) => `http://127.0.0.1:${base + 1 + i}`)
    const serve = (id: string, place: string) =>
      start(['serve', '--id', id, '--peers', peers, '--data', id, '--state', place, '--hash-check-ms', '200'], { cwd, env: patient })
    const rxraft = (...args: ReadonlyArray<string>) => run([...args, '--peers', peers], { cwd })
    const askThird = (path: string) => fetch(`${urls[2]}${path}`)

    await Promise.all(ids.map((id) => rxraft('init', '--id', id, '--data', id)))
    const [first, , third] = [serve('n1', ofOthers), serve('n2', state), serve('n3', 'memory')]
    await until(urls, agree)
    for (const body of ['spoil n3', 'b', 'c']) await fetch(`${urls[2]}/v1/kv/${body[0]}`, { method: 'PUT', body })
    await until(urls, (all) => all.every(({ keys }) => keys === 3))
    await third.kill('SIGTERM')
    await spoil('n3')

    const spoiled = serve('n3', state)
    const sentence = 'The keys at n3 differ from those of the majority'
    await Promise.all([first, spoiled].map((one) => one.says(new RegExp(`hash alarm: ${sentence}`))))
    for (const path of ['/readyz', '/v1/kv/s', '/v1/kv/s?consistency=stale', '/v1/backup'])
      expect(await (await askThird(path)).json()).toMatchObject({ error: { tag: 'Outvoted' } })
    expect(await (await askThird('/metrics')).text()).toMatch(/^rxraft_kv_outvoted\S* 1$[^]*^rxraft_hash_alarms 1$/m)
    expect((await rxraft('status')).stdout).toContain(sentence)
    expect(await run(['get', 's', '--endpoints', [...urls].reverse().join()], { cwd })).toMatchObject({ code: 0, stdout: 'spoil n3' })

    await spoiled.kill('SIGTERM')
    const repair = start(['repair', 'n3', '--peers', peers], { cwd })
    await repair.says(/n3 is empty now/)
    serve('n3', state)
    expect(await repair.exited).toMatchObject({ code: 0 })
    await first.says(/the hash alarm has ended/)
    expect(await (await askThird('/v1/kv/s')).text()).toBe('spoil n3')
  },
  90_000,
)
