import { afterAll, expect, it } from '@jest/globals'
import { buildSync } from 'esbuild'
import { execFile } from 'node:child_process'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'

const cwd = mkdtempSync(join(tmpdir(), 'rxraft-bundled-'))
afterAll(() => rmSync(cwd, { recursive: true }))

/** Bundles a program into a folder without node_modules. Returns a function that runs it and gives its output. */
const bundled = (name: string, format: 'cjs' | 'esm', contents: string): (() => Promise<string>) => {
  const outfile = join(cwd, `${name}.${format === 'cjs' ? 'cjs' : 'mjs'}`)
  buildSync({
    stdin: { contents, resolveDir: process.cwd() },
    tsconfigRaw: {},
    bundle: true,
    platform: 'node',
    format,
    outfile,
    logLevel: 'error',
  })
  return async () => (await promisify(execFile)(process.execPath, [outfile], { cwd, env: {} })).stdout.trim()
}

it.each(['cjs', 'esm'] as const)('openStore keeps its state in a bundle as %s', async (format) => {
  const run = bundled(
    'store',
    format,
    `import { openStore } from 'rxraft/node'
    import { reducer, slice } from 'rxraft/store'
    import { number } from 'io-ts'
    const counter = slice({ name: 'counter', initial: 0, reducers: { added: reducer(number, (sum, n) => sum + n) } })
    openStore({ id: 'n1', peers: 'local', data: '${format}', slices: { counter }, log: null }).then(async (store) => {
      await store.dispatch(counter.added(1)).result()
      console.log(await store.read((state) => state.counter))
      store.close()
    })`,
  )
  expect([await run(), await run()]).toEqual(['1', '2'])
})

it('a bundle with a state on disk says that it lacks lmdb, and does not blame the disk', async () => {
  const run = bundled(
    'state',
    'cjs',
    `import { memoryNetwork } from 'rxraft'
    import { nodeId, votersOnly } from 'rxraft/core'
    import { createKvServer } from 'rxraft/kv'
    import { bootstrap, diskState, diskStorage } from 'rxraft/node'
    bootstrap('state', { id: 'n1', clusterId: 'shop', configuration: votersOnly([nodeId('n1')]) }).subscribe(() => {
      const server = createKvServer({ id: 'n1', network: memoryNetwork().join('n1'), storage: diskStorage('state'), state: diskState() })
      server.raft.stopped$.subscribe(({ message }) => console.log(message))
      server.start()
    })`,
  )
  expect(await run()).toMatch(/^A store on disk needs the package lmdb.* Run `npm install lmdb@3`/)
})
