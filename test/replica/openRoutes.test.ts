import { afterEach, beforeEach, expect, it } from '@jest/globals'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { filter, firstValueFrom, interval, lastValueFrom, map } from 'rxjs'
import { z } from 'zod'
import { type Codec, json, scanMachine, utf8 } from '../../streams/index.js'
import { directorySink, openRaft, openStore, type Replica } from '../../streams/node.js'
import { ignoreStalls } from '../stalls.js'
import { counter } from '../products/store/cluster.js'

/* Each test lets a user's key reach `health()`. No route without a login may show it. */

ignoreStalls()

const key = 'annabel'
const quoting = (): never => {
  throw new Error(`No such user: ${key}`)
}

let root: string
let opened: { kill(): void }[]
let logged: string[]

beforeEach(() => {
  root = mkdtempSync(join(tmpdir(), 'rxraft-routes-'))
  opened = []
  logged = []
})
afterEach(() => {
  for (const one of opened) one.kill()
  rmSync(root, { recursive: true, force: true, maxRetries: 10 })
})

const site = () => ({ id: 'n1', peers: 'local', data: join(root, 'data'), log: ({ message }: { message: string }) => logged.push(message) })
const kept = <R extends { kill(): void }>(replica: R): R => {
  opened.push(replica)
  return replica
}
const until = (isDone: () => boolean) => firstValueFrom(interval(5).pipe(filter(isDone)))

/** Waits until `health()` and the log have the key. Gives the body of `/readyz`. */
const probe = async (replica: Replica): Promise<unknown> => {
  await until(() => JSON.stringify(replica.health()).includes(key) && logged.join().includes(key))
  const get = (url: string) =>
    new Promise<string>((end) => replica.handleOperators({ method: 'GET', url }, { headersSent: false, writeHead: () => 0, end }))
  const bodies = await Promise.all(['/readyz', '/livez', '/metrics'].map(get))
  for (const body of bodies) expect(body).not.toContain(key)
  return JSON.parse(bodies[0]!)
}

type Users = { users: Record<string, unknown> }
const codecOf = (row: z.ZodType) => json(z.object({ users: z.record(z.string(), row) })) as Codec<Users>
const plain = json<Users>()

it.each<[string, Codec<Users>]>([
  ['Unwritable', codecOf(z.looseObject({ name: z.string().trim() }))],
  ['Unreadable', { ...plain, decode: (data) => (utf8.decode(data).includes(key) ? quoting() : plain.decode(data)) }],
])('the condition %s', async (_tag, later) => {
  const reducer = ({ users }: Users, name: string) => void (users[name] = { name: ' ', friends: { [name]: true } })
  const open = async (codec: Codec<Users>) =>
    kept(await openRaft({ ...site(), stateMachine: scanMachine(reducer, { users: {} }, { codec }) }))
  const former = await open(plain)
  await former.propose(key).result()
  await lastValueFrom(former.close())
  expect(await probe(await open(later))).toMatchObject({
    conditions: expect.arrayContaining([{ _tag, message: expect.stringContaining('The codec of this server') }]),
  })
})

it('the reason of a stop', async () => {
  const server = kept(await openRaft({ ...site(), codec: utf8, stateMachine: (apply$) => apply$.pipe(map(failingWith)) }))
  server.propose(key).subscribe()
  expect(await probe(server)).toMatchObject({ isLive: false, reason: expect.stringContaining('n1 has stopped.') })
})

const failingWith = ({ command }: { command: string }): never => {
  throw Object.assign(new Error(`No such user: ${command}`), { _tag: 'StateMachineFailed' })
}

it('a failed migration', async () => {
  const former = kept(await openStore({ ...site(), slices: { counter } }))
  await former.dispatch(counter.added(1)).result()
  await lastValueFrom(former.close())
  const store = kept(await openStore({ ...site(), slices: { counter }, version: 2, migrations: { 2: quoting } }))
  expect(await probe(store)).toMatchObject({ activation: { _tag: 'Failed', version: 2, member: 'n1' } })
})

it('the problem of an archive', async () => {
  const sink = { ...directorySink(join(root, 'archive')), put: quoting }
  const store = kept(await openStore({ ...site(), slices: { counter }, archive: { sink } }))
  expect(await probe(store)).toMatchObject({ archive: { problem: 'The archive cannot be written.' } })
})
