import { afterAll, expect, it } from '@jest/globals'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { filter, firstValueFrom, lastValueFrom, map } from 'rxjs'
import { openStore } from '../../streams/node.js'
import { freePorts } from '../e2e/processes.js'
import { ignoreStalls } from '../stalls.js'
import { counter, todos } from '../products/store/cluster.js'

ignoreStalls()
const root = mkdtempSync(join(tmpdir(), 'rxraft-second-service-'))
afterAll(() => rmSync(root, { recursive: true, force: true }))
const ports = await freePorts(2)
const peers = `n1=127.0.0.1:${ports[0]}`

const openBoth = async (version: number) => {
  const optionsOf = (id: string) => ({ id, version, peers, data: join(root, id), log: null })
  const migrations = { 2: (state: object) => ({ ...state, counter: 7_654_321 }) }
  const voter = await openStore({ ...optionsOf('n1'), slices: { counter, todos }, migrations })
  const address = `127.0.0.1:${ports[1]}`
  const service = await openStore({ ...optionsOf('mail'), slices: { todos }, mayVote: false, address })
  return { service, close: () => Promise.all([voter, service].map((store) => lastValueFrom(store.close()))) }
}

it('a service without the migration is not ready, and its backup waits for the migrated state', async () => {
  const former = await openBoth(1)
  await former.service.dispatch(todos.cleared()).result().finally(former.close)
  const { service, close } = await openBoth(2)
  try {
    const { health, backup } = await firstValueFrom(
      service.event$.pipe(
        filter(({ message }) => message.includes("waits for the leader's snapshot")),
        map(() => ({ health: service.health(), backup: text(service.backup()) })),
      ),
    )
    expect(health).toMatchObject({ isLive: true, isReady: false, reason: expect.stringContaining('its migration') })
    expect(await backup).toContain('7654321')
    expect(service.getVersion()).toBe(2)
  } finally {
    await close()
  }
})
