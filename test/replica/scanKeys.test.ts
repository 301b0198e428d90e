import { afterAll, expect, it } from '@jest/globals'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { buffer } from 'node:stream/consumers'
import { firstValueFrom, lastValueFrom } from 'rxjs'
import { scanMachine } from 'rxraft'
import { openRaft, restoreReplica } from 'rxraft/node'
import { answer } from 'rxraft/store'

const folder = mkdtempSync(join(tmpdir(), 'rxraft-keys-'))
afterAll(() => rmSync(folder, { recursive: true }))

const stateMachine = scanMachine((sum: number, n: number) => answer(sum + n, sum + n), 0)

it('a restored backup has the idempotency keys of its snapshot and of its log', async () => {
  const logged: string[] = []
  const open = (name: string) =>
    openRaft({
      ...{ id: 'n1', peers: 'local', data: join(folder, name), stateMachine },
      ...{ snapshots: { everyEntries: 5 }, idempotencyKeys: { keepMs: 3_600_000 } },
      log: ({ message }) => void logged.push(message),
    })
  const depositAll = async (server: Awaited<ReturnType<typeof open>>) => {
    const results: unknown[] = []
    for (let i = 1; i <= 12; i++) results.push(await server.propose(1, { idempotencyKey: `größe ${i}` }).result())
    return results
  }
  const first = await open('first')
  const results = await depositAll(first)
  for await (const { log } of first.state$) if (log.base.index > 0) break
  await restoreReplica(await buffer(first.backup()), { id: 'n1', data: join(folder, 'restored') })
  await lastValueFrom(first.close())

  const restored = await open('restored')
  expect([await depositAll(restored), await firstValueFrom(restored.value$)]).toEqual([results, 12])
  await lastValueFrom(restored.close())
  expect(logged.join()).not.toContain('ignores')
})
