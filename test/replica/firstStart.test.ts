import { afterEach, beforeEach, expect, it } from '@jest/globals'
import { mkdtempSync, readdirSync, rmSync, statSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { lastValueFrom } from 'rxjs'
import { checkedStep } from '../../src/raft/invariants.js'
import { scanMachine } from '../../streams/index.js'
import { openRaft, openStore } from '../../streams/node.js'
import { ignoreStalls } from '../stalls.js'
import { counter } from '../products/store/cluster.js'
import { withoutElection } from './withoutElection.js'

ignoreStalls()

let data: string
beforeEach(() => void (data = mkdtempSync(join(tmpdir(), 'rxraft-first-'))))
afterEach(() => rmSync(data, { recursive: true, force: true, maxRetries: 10 }))

/** No test lasts until such a timeout. */
const electionTimeoutMs = { min: 600_000, max: 700_000 }
const alone = () => ({ id: 'n1', peers: 'local', data, log: null, electionTimeoutMs })

it('the only voter of a store waits for no election timeout, at its first start and at the next', async () => {
  for (const sum of [1, 2]) {
    const store = await openStore({ ...alone(), slices: { counter } })
    await store.dispatch(counter.added(1)).result()
    expect(await store.read()).toEqual({ counter: sum })
    await lastValueFrom(store.close())
  }
})

it('the only voter of a scan waits for no election timeout', async () => {
  const server = await openRaft({ ...alone(), stateMachine: scanMachine((sum: number, n: number) => sum + n, 0) })
  expect(await server.propose(1).result()).toBe(1)
  await lastValueFrom(server.close())
})

/** A file is replaced by a rename, so it gets another inode. nodemon ignores names that begin with a dot. */
const watchedFiles = () =>
  readdirSync(data)
    .filter((name) => /^[^.].*\.json$/.test(name))
    .map((name) => {
      const { ino, mtimeMs } = statSync(join(data, name))
      return { name, ino, mtimeMs }
    })

it('a start rewrites no file that nodemon watches, before the first election or after it', async () => {
  const seen = []
  for (const step of [withoutElection, withoutElection, checkedStep, checkedStep]) {
    const store = await openStore({ ...alone(), electionTimeoutMs: { min: 300, max: 600 }, step, slices: { counter } })
    if (step === checkedStep) await store.read()
    await lastValueFrom(store.close())
    seen.push(watchedFiles())
  }
  expect(seen[0]!.map(({ name }) => name)).toEqual(['cluster.json', 'identity.json'])
  expect(seen).toEqual(Array(4).fill(seen[0]))
})
