import { afterEach, beforeEach, describe, expect, it } from '@jest/globals'
import { copyFile, mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { freePortBase, killAll, run, type Running, start } from './processes.js'
import { agree, until } from './servers.js'

const ids = ['n1', 'n2', 'n3'] as const
type Id = (typeof ids)[number]

let cwd: string
let base: number
beforeEach(async () => {
  cwd = await mkdtemp(join(tmpdir(), 'rxraft-tls-'))
  base = await freePortBase()
})
afterEach(async () => {
  await killAll()
  await rm(cwd, { recursive: true })
})

const number = (id: Id): number => Number(id.slice(1))
const peers = (): string => ids.map((id) => `${id}=127.0.0.1:${base + 100 + number(id)}/${base + number(id)}`).join()
const urls = (): ReadonlyArray<string> => ids.map((id) => `http://127.0.0.1:${base + number(id)}`)
const done = async (...args: ReadonlyArray<string>): Promise<string> => {
  const ran = await run(args, { cwd })
  expect(ran).toMatchObject({ code: 0, stderr: '' })
  return ran.stdout
}

/** A server whose certificate and authority are in the directory `certs`. */
const serve = async (id: Id, certs: string): Promise<Running> => {
  await done('init', '--id', id, '--peers', peers(), '--data', id)
  const tls = ['--peer-ca', `${certs}/ca.pem`, '--peer-cert', `${certs}/${id}.pem`, '--peer-key', `${certs}/${id}.key`]
  return start(['serve', '--id', id, '--peers', peers(), '--data', id, ...tls], { cwd })
}

describe('TLS between servers', () => {
  it('a server with a foreign certificate is refused, and joins when its files are replaced, without a restart', async () => {
    expect(await done('cert', 'certs', '--peers', peers())).toContain('certs/ca.pem is a new authority.')
    await done('cert', 'foreign', '--peers', peers())
    const n1 = await serve('n1', 'certs')
    await serve('n2', 'certs')
    const n3 = await serve('n3', 'foreign')
    await n1.says(/refused .*: its certificate is not accepted \(.*\): a server needs a valid certificate/)
    await n3.says(/refused n1: its certificate is not accepted/)
    // The first leader needs the votes of all three.
    expect((await run(['put', 'k', 'v', '--peers', peers(), '--timeout-ms', '1000'], { cwd })).code).toBe(5)

    for (const file of ['ca.pem', 'n3.key', 'n3.pem']) await copyFile(join(cwd, 'certs', file), join(cwd, 'foreign', file))
    await until(urls(), agree)
    await done('put', 'k', 'v', '--peers', peers())
    expect(n3.child.exitCode).toBe(null)
  }, 120_000)
})

describe('TLS for clients', () => {
  it('every command asks over HTTPS; without the certificate that the server asks for, nothing is done', async () => {
    const one = `n1=127.0.0.1:${base + 101}/${base + 1}`
    await done('cert', 'certs', '--peers', one, '--clients', 'ada')
    await done('init', '--id', 'n1', '--peers', one, '--data', 'n1')
    const files = (name: string) => ['--ca', 'certs/ca.pem', '--cert', `certs/${name}.pem`, '--key', `certs/${name}.key`]
    const serving = ['serve', '--id', 'n1', '--peers', one, '--data', 'n1', ...files('n1'), '--client-ca', 'certs/ca.pem']
    await start(serving, { cwd }).says(/won term/)

    const commands = ['put k v', 'get k', 'status', 'member list', 'backup copy', 'export', 'watch --from 1 --limit 1']
    for (const command of commands) await done(...command.split(' '), '--peers', one, ...files('ada'))
    const env = { RXRAFT_CA: 'certs/ca.pem', RXRAFT_PEERS: one }
    const refused = await run(['put', 'k', 'w', '--timeout-ms', '1500'], { cwd, env })
    expect(refused).toMatchObject({
      code: 1,
      stderr: expect.stringMatching(/This server asks for a certificate.* Use --cert and --key\.\n$/),
    })
    expect(await done('get', 'k', '--peers', one, ...files('ada'))).toBe('v')
  }, 60_000)

  it.each([
    ['either port', [], 'other servers (--peer-ca, --peer-cert, --peer-key) and clients (--cert, --key)'],
    ['clients', ['--peer-ca', 'ca', '--peer-cert', 'c', '--peer-key', 'k'], 'there is no TLS for clients (--cert, --key).'],
  ])('a server that other machines can reach needs TLS for %s, or --insecure', async (_, tls, message) => {
    const one = `n1=127.0.0.1:${base + 101}/${base + 1}`
    const serving = ['serve', '--id', 'n1', '--peers', one, '--data', 'n1', '--listen', '0.0.0.0', ...tls]
    expect(await run(serving, { cwd })).toMatchObject({ code: 2, stderr: expect.stringContaining(message) })
    expect(await run([...serving, '--insecure'], { cwd })).toMatchObject({ code: 1, stderr: expect.stringContaining('holds no server') })
  })

  it('a server that other machines can reach needs a proof from its clients, or a word that it needs none', async () => {
    const one = `n1=127.0.0.1:${base + 101}/${base + 1}`
    const exposed = ['serve', '--id', 'n1', '--peers', one, '--data', 'n1', '--listen', '0.0.0.0']
    const serving = [...exposed, '--peer-ca', 'ca', '--peer-cert', 'c', '--peer-key', 'k', '--cert', 'c', '--key', 'k']
    expect(await run(serving, { cwd })).toMatchObject({ code: 2, stderr: expect.stringContaining('clients need no proof') })
    for (const step of [['--client-ca', 'ca'], ['--users', 'users.json'], ['--store-users'], ['--open-clients']])
      expect(await run([...serving, ...step], { cwd })).toMatchObject({ code: 1, stderr: expect.stringContaining('holds no server') })
    expect(await run([...exposed, '--open-clients'], { cwd })).toMatchObject({ code: 2, stderr: expect.stringContaining('no TLS') })
  })
})

describe('rxraft cert', () => {
  it('renews certificates, and keeps the authority', async () => {
    await done('cert', 'certs', '--peers', peers())
    expect(await done('cert', 'certs', '--peers', peers(), '--days', '3')).toContain('certs/ca.pem is the authority, as before.')
  })

  it.each([
    ['no names', [], 'Whose certificates?'],
    [
      'the id of a server as host name of another one',
      ['--peers', 'n1=n2:1/2,n2=n3.example:1/2'],
      'n2 is a server, and also the host name',
    ],
    ['one name for two', ['--peers', 'n1=h:1/2', '--clients', 'n1'], 'n1 would be the name of two certificates'],
  ])('refuses %s', async (_, args, message) => {
    expect(await run(['cert', 'certs', ...args], { cwd })).toMatchObject({ code: 2, stderr: expect.stringContaining(message) })
  })
})
