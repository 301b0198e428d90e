import { afterAll, expect, it, jest } from '@jest/globals'
import { copyFileSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { runbookOf } from './runbook/blocks.js'
import { Machine } from './runbook/machine.js'
import { createSite } from './runbook/site.js'

/*
 * The life of one cluster, by the blocks of docs/kv/service.md and of the guides for its operators. The test itself
 * causes the faults, and does what the pages say in prose: it copies files between machines, and fills in names.
 * Each test continues the one before, so read the first failure.
 */

jest.setTimeout(120_000)

const { block, unusedBlocks } = runbookOf('kv/service', 'troubleshooting#Timeouts', 'kv/membership', 'repairs')
const site = await createSite()
const machine = (id: string): Machine => new Machine(site, id, 'rxraft')
const [desk, n1, n2, n3, n4] = [machine('desk'), machine('n1'), machine('n2'), machine('n3'), machine('n4')]
const founders = [n1, n2, n3]
const onEach = <A>(work: (one: Machine) => Promise<A>): Promise<ReadonlyArray<A>> => Promise.all(founders.map(work))

afterAll(async () => {
  await Promise.all([desk, ...founders, n4].map((one) => one.crash()))
  rmSync(site.prefix, { recursive: true })
})

const setUp = (number: number): string => block('Set up a cluster', number)
const backup = '/var/backups/rxraft/monday.rxraft'
const greeting = (): Promise<string> => n1.run('rxraft get greeting')

const install = async (one: Machine): Promise<void> => {
  const named = (text: string): string => text.replace(/\bn1(?!=)/g, one.id)
  for (const file of ['ca.pem', `${one.id}.pem`, `${one.id}.key`]) copyFileSync(desk.path(`/root/certs/${file}`), one.path(`/root/${file}`))
  await one.run(setUp(1) + named(setUp(3)))
  for (const settings of [named(setUp(4)), block('Raise the timeouts'), block('Set a disk quota')]) one.configure(settings)
}

const loseDisk = async (one: Machine): Promise<void> => {
  await one.crash()
  await one.run('rm -r /var/lib/rxraft; mkdir /var/lib/rxraft')
}

const addServer = async (one: Machine): Promise<void> => {
  const cluster = await n1.run(block('Add a server', 1))
  await one.run(block('Add a server', 3).replace('shop', cluster.trim()))
  const adding = block('Add a server', 4).replace('n4=10.0.0.4', `${one.id}=10.0.0.${one.id.slice(1)}`)
  expect(await n1.run(adding)).toContain('committed')
}

it('sets up three servers, and restarts one', async () => {
  await desk.run(`${setUp(1).split('\n')[0]}\n${setUp(2)}`)
  await onEach(install)
  await onEach((one) => one.run(setUp(5)))
  expect(await n1.run(setUp(6))).toMatch(/leader/i)
  await n1.run(block('Stop and restart'))
})

it('takes backups, and practises a restore', async () => {
  await n1.run('rxraft put users/ada Ada')
  expect(await n1.run(block('Backup and restore', 1))).toContain('2 keys')
  const [, config, user, nightly] = /(RXRAFT_CONFIG=.*)\n.*\* +(\w+) +(.*)/.exec(block('Backup and restore', 2))!
  await n2.run(`${config} runuser --user ${user} -- ${nightly}`)
  expect(readdirSync(n2.path('/var/backups/rxraft'))).toEqual([expect.stringMatching(/^[1-7]\.rxraft$/)])
  await n1.run(block('Backup and restore', 3))
  expect(readFileSync(n1.path('/root/users.jsonl'), 'utf8')).toContain('"Ada"')
  expect(await n1.run(block('Practise a restore'))).toMatch(/^2$/m)
})

it('adds a server, and removes it', async () => {
  await desk.run(block('Add a server', 2))
  await install(n4)
  const { peers } = JSON.parse(setUp(4)) as { readonly peers: ReadonlyArray<string> }
  n4.configure(JSON.stringify({ peers: [...peers, 'n4=10.0.0.4:7501/7401'] }))
  await addServer(n4)
  await n1.run(block('Remove a server'))
  await n4.run('systemctl stop rxraft')
  expect(await n1.run(block('Change the members'))).not.toContain('n4')
})

it('replaces a lost disk, whose server can then lead', async () => {
  await loseDisk(n2)
  expect(await greeting()).toBe('hello')
  expect(await n1.run(block('Look at the cluster'))).toMatch(/leader/i)
  await n2.run(block('Replace a disk'))
  expect(await n1.run(block('Move the leader'))).toContain('n2 leads')
})

it('repairs a damaged log', async () => {
  await n3.crash()
  const data = n3.path('/var/lib/rxraft/data')
  const logs = readdirSync(data).filter((name) => name.endsWith('.log'))
  for (const name of logs) writeFileSync(join(data, name), readFileSync(join(data, name)).fill(7, 100, 200))
  const repair = n3.start(block('A damaged directory', 1))
  await repair.says(/is empty now\. Start n3/)
  await n3.run(block('A damaged directory', 2))
  expect(await repair.exited).toMatchObject({ code: 0 })
})

it('restores a backup after a wrong delete', async () => {
  await n1.run('rxraft del greeting')
  await onEach((one) => one.run(block('Restore a cluster', 1)))
  for (const one of [n2, n3]) writeFileSync(one.path(backup), readFileSync(n1.path(backup)), { mode: 0o600 })
  await onEach((one) => one.run(block('Restore a cluster', 2)))
  expect(await greeting()).toBe('hello')
})

it('recovers from the loss of two disks, with a write that no backup has', async () => {
  await loseDisk(n3)
  await n1.run('rxraft put greeting later')
  await loseDisk(n2)
  for (const number of [1, 2, 3]) await n1.run(block('A majority is lost', number))
  await n2.run('chown rxraft /var/lib/rxraft')
  await addServer(n2)
  expect(await greeting()).toBe('later')
})

it('sets up a cluster without init', async () => {
  await onEach(loseDisk)
  for (const one of founders) one.configure(block('Without `init`'))
  await onEach((one) => one.run('chown rxraft /var/lib/rxraft; systemctl start rxraft'))
  expect(await n1.run(setUp(6))).toMatch(/leader/i)
})

it('has run every block but a fragment of TypeScript, which test/docs.test.ts compiles', () => {
  expect(unusedBlocks()).toEqual(['In a program'])
})
