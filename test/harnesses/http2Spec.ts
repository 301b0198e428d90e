import { execFile } from 'node:child_process'
import { once } from 'node:events'
import { type AddressInfo, createServer } from 'node:net'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { inDirectory } from '../../bench/processes.js'
import { say } from '../../bench/report.js'
import { echoing } from '../products/kv/etcd/http2/dialogue.js'

/*
 * `npm run harness -- http2-spec` holds the server's HTTP/2 against h2spec, the tests of the protocol that other
 * servers use too. It needs Go.
 */

const h2spec = 'github.com/summerwind/h2spec/cmd/h2spec@v2.2.1+incompatible'
const run = promisify(execFile)

/** These are about priorities, which RFC 9113 has given up. */
const expected: ReadonlyArray<string> = ['Sends HEADERS frame that depend on itself', 'Sends PRIORITY frame that depend on itself']

const output = await inDirectory(async (directory) => {
  await run('go', ['install', h2spec], { env: { ...process.env, GOBIN: directory } })
  const server = createServer((socket) => void echoing(socket)).listen(0, '127.0.0.1')
  await once(server, 'listening')
  const { port } = server.address() as AddressInfo
  // It fails with the same output that it has when it succeeds.
  const { stdout } = await run(join(directory, 'h2spec'), ['-h', '127.0.0.1', '-p', `${port}`]).catch(
    (error: unknown) => error as { stdout: string },
  )
  server.close()
  return stdout
})
const [, failures = ''] = output.split('Failures:')
const failed = [...new Set([...failures.matchAll(/× \d+: (.*)/gu)].map(([, name]) => name!))]
const unexpected = failed.filter((name) => !expected.includes(name))
say(output.trim().split('\n').at(-1)!)
for (const name of failed) say(`failed${unexpected.includes(name) ? '' : ', as expected'}: ${name}`)
if (unexpected.length > 0 || !/\d+ passed/u.test(output)) process.exitCode = 1
