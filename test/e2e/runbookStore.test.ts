import { afterAll, expect, it, jest } from '@jest/globals'
import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { cpSync, readdirSync, readFileSync, rmSync } from 'node:fs'
import { connect } from 'node:net'
import { parseAllDocuments } from 'yaml'
import { credentials, serveBucket } from './bucket.js'
import { runbookOf } from './runbook/blocks.js'
import { startDepositor } from './runbook/depositor.js'
import { Machine } from './runbook/machine.js'
import { bundled, compilerOutput } from './runbook/service.js'
import { createSite } from './runbook/site.js'

/*
 * The life of one store, by the blocks of docs/production.md and docs/backups.md. Each test continues the one before,
 * so read the first failure.
 */

jest.setTimeout(120_000)

const ofArchive = ['Find the command', 'Bring the rows back', 'Go back to the moment before', 'Read it from code']
const { block, unusedBlocks } = runbookOf('production', ...ofArchive.map((heading) => `backups#${heading}`))
const site = await createSite()
const bucket = await serveBucket(site.prefix)
const machine = (id: string): Machine => new Machine(site, id, 'app')
const [desk, n1, n2, n3] = [machine('desk'), machine('n1'), machine('n2'), machine('n3')]
const replicas = [n1, n2, n3]
const onEach = <A>(work: (one: Machine) => Promise<A>): Promise<ReadonlyArray<A>> => Promise.all(replicas.map(work))

afterAll(async () => {
  await Promise.all([desk, ...replicas].map((one) => one.crash()))
  await bucket.server.kill('SIGKILL')
  rmSync(site.prefix, { recursive: true })
})

const setUp = (number: number): string => block('On machines', number)
const secret = randomBytes(32).toString('hex')
const store = {
  'store.ts': `import { teams } from './teams.ts'\n${block('Serve HTTP').replace('slices: { bank }', 'slices: { bank, teams }')}`,
  'teams.ts': block('Bring the rows back'),
}
const settingsOf = ({ id }: Machine): string =>
  setUp(2)
    .replace('ID=n1', `ID=${id}`)
    .replace(/(?<=SECRET=).*/, secret)
    .replace(/(?<=ARCHIVE=).*/, `${bucket.url}/app`)
    .replace('your-id', credentials.accessKeyId)
    .replace('your-key', credentials.secretAccessKey)

/** Runs commands on n1, with the settings of its service. */
const operate = (commands: string): Promise<string> => n1.run(`${block('Find the command').split('\n')[0]}\n${commands}`)
const ask = (command: string): Promise<string> => operate(`RXRAFT_SECRET=$SECRET rxraft ${command} --replicas "$PEERS"`)

const urlOf = (one: Machine, path: string): string => `http://127.0.0.1:${one.appPort}${path}`
const deposit = async (one: Machine, key: string, cents: number | string): Promise<unknown> => {
  const response = await fetch(urlOf(one, `/deposits/${cents}`), { method: 'POST', headers: { 'idempotency-key': key } })
  return { status: response.status, ...((await response.json()) as object) }
}
const untilReady = (one: Machine): Promise<string> =>
  one.run(
    block('Bootstrap', 2)
      .split('\n')[0]!
      .replace('10.0.0.1', `10.0.0.${one.id.slice(1)}`),
  )

/** The backups that the replicas have counted. */
const backups = async (): Promise<number> => {
  const pages = await onEach(async (one) => (await fetch(`http://127.0.0.1:${one.metricsPort}/metrics`)).text())
  return pages.reduce((sum, page) => sum + Number(/^rxraft_backups_total (\d+)$/m.exec(page)![1]), 0)
}

it('compiles the programs', async () => {
  expect(
    await compilerOutput({
      ...store,
      'reader.ts': block('Read it from code'),
      'scan.ts': block('Start a replica'),
      'server.ts': block('Express'),
    }),
  ).toBe('')
})

it('sets up three replicas', async () => {
  await onEach(async (one) => {
    const server = block('Express').replace('3000', String(one.appPort))
    one.write(
      '/srv/app/server.js',
      await bundled({ ...store, 'store.ts': store['store.ts'].replace('9464', String(one.metricsPort)), 'server.ts': server }),
    )
    one.write('/srv/app/package.json', '{ "type": "module" }')
    await one.run(setUp(1))
    one.write('/etc/app.env', one.local(settingsOf(one)))
    one.write('/etc/systemd/system/app.service', one.local(setUp(3)))
    return one.run(setUp(4))
  })
  expect(await n1.run(block('Bootstrap'))).toMatch(/is founded|exists already/) // Here the machines are on loopback.
  for (const answer of await onEach((one) => one.run(block('Bootstrap', 2)))) expect(answer).toContain('{"balance":500}')
  await onEach(untilReady)
})

it('applies a repeated request once, and refuses a wrong one', async () => {
  expect(await onEach((one) => deposit(one, 'second', 20))).toEqual(replicas.map(() => ({ status: 200, balance: 520 })))
  for (const one of replicas) {
    expect(await deposit(one, 'first', 500)).toEqual({ status: 200, balance: 500 })
    expect(await deposit(one, 'first', 7)).toEqual({
      status: 409,
      error: expect.stringContaining('Another command with this idempotency key'),
    })
    expect([await deposit(one, '', 7), await deposit(one, 'third', 'many')]).toMatchObject([{ status: 400 }, { status: 400 }])
    expect((await fetch(urlOf(one, '/livez'))).status).toBe(200)
  }
})

it('deletes a team by mistake, and goes on', async () => {
  await ask(`dispatch teams/founded '{"id":"t1","name":"Acme"}' --as ann`)
  await ask(`dispatch teams/deleted '"t1"' --as bob`)
  await ask(`dispatch teams/founded '{"id":"t2","name":"Later"}' --as cy`)
  expect(await ask('state teams')).toBe('t2\t{"name":"Later"}\n')
})

it('takes a backup with the command of the CronJob, and counts only those that are saved', async () => {
  await desk.run(setUp(1).split('\n')[0]!)
  const path = ['spec', 'jobTemplate', 'spec', 'template', 'spec', 'containers', 0, 'command', 2]
  const command = parseAllDocuments(readFileSync('examples/app/backup.yaml', 'utf8'))[1]!.getIn(path) as string
  desk.write('/etc/app.json', desk.local('{ "replicas": ["10.0.0.1:7501"] }'))
  const settings = `RXRAFT_CONFIG=/etc/app.json RXRAFT_SECRET=${secret}`
  await desk.run(`mkdir /backups; ${settings} ${command.replace('node_modules/.bin/', '')}`)
  expect(readdirSync(desk.path('/backups')).join()).toMatch(/^day-[1-7]\.backup$/)
  await expect(desk.run(`${settings} rxraft backup /dev/full`)).rejects.toThrow('ENOSPC')
  expect(await backups()).toBe(1)
  expect(await desk.run('rxraft state bank balance --backup /backups/day-*')).toBe('520\n')
})

it('takes a backup by hand', async () => {
  await n1.run(block('Back up'))
  expect(await n1.run('rxraft state bank balance --backup monday.backup')).toBe('520\n')
})

let position: string | undefined

it('finds who deleted the team', async () => {
  await operate('until rxraft archive log "$ARCHIVE" --since 1h | grep Later; do sleep 1; done')
  const found = await operate(block('Find the command'))
  position = /\t(\S+)\tReduced\tteams\/deleted\tbob\t"t1"\torigin=operator\n\tteams t1\t\{"name":"Acme"\} → –/.exec(found)?.[1]
  expect([found, position]).toEqual([expect.stringContaining('is whole'), expect.any(String)])
})

it('brings its row back, and keeps the later one', async () => {
  await operate(`POSITION=${position}\n${block('Bring the rows back', 2)}`)
  expect(await ask('state teams')).toBe('t1\t{"name":"Acme"}\nt2\t{"name":"Later"}\n')
})

it('explains the first election while the replicas run', async () => {
  for (const one of [n2, n3]) cpSync(one.path('/var/lib/app/data/steps'), n1.path(`/root/${one.id}-steps`), { recursive: true })
  expect(await n1.run(block('Monitor it'))).toMatch(/leads in term/)
})

it('answers 503 without a majority, also while it shuts down beside a connection that stays open', async () => {
  expect(await deposit(n1, 'lost', 1)).toMatchObject({ balance: 521 })
  await Promise.all([n2, n3].map((one) => one.run(block('Restore', 1))))
  const stalled = connect(n1.appPort, '127.0.0.1').on('error', () => undefined)
  await once(stalled, 'connect')
  stalled.write('GET / HTTP/1.1\r\n')
  const waiting = deposit(n1, 'late', 1)
  await fetch(urlOf(n1, '/livez'))
  await n1.run(block('Restore', 1))
  expect(await waiting).toMatchObject({ status: 503 })
  expect(replicas.map((one) => readFileSync(one.path('/status'), 'utf8'))).toEqual(['0\n', '0\n', '0\n'])
})

it('restores the moment before, with the keys of its requests', async () => {
  expect(await operate(`POSITION=${position}\n${block('Go back to the moment before')}`)).toContain('Acme')
  await n1.run(block('Restore', 2))
  await onEach((one) => one.run('systemctl start app'))
  await onEach(untilReady)
  expect([await deposit(n2, 'second', 20), await deposit(n3, 'new', 3)]).toMatchObject([{ balance: 520 }, { balance: 523 }])
  expect(await ask('state teams')).toBe('t1\t{"name":"Acme"}\n')
})

const signals = Array.from({ length: Number(process.env['ROLLING_RESTARTS'] ?? 2) }, (_, round) => (round % 2 === 0 ? 'TERM' : 'INT'))

it.each(signals)('fails no request in a rolling restart under load, with SIG%s', async (signal) => {
  const before = Number(await ask('state bank balance'))
  const clients = replicas.flatMap((one) => Array.from({ length: 8 }, () => startDepositor(urlOf(one, ''))))
  const stopClients = () => Promise.all(clients.map((client) => client.stop()))
  try {
    for (const one of replicas) {
      await Promise.all(clients.map((client) => client.untilServed()))
      expect(await one.run(`systemctl kill --signal ${signal} app; cat /status; systemctl start app`)).toBe('0\n')
      await untilReady(one)
    }
    const ends = await stopClients()
    expect(ends.flatMap(({ failures }) => failures)).toEqual([])
    expect(Number(await ask('state bank balance'))).toBe(ends.reduce((sum, { deposits }) => sum + deposits, before))
  } finally {
    await stopClients()
  }
})

it('has run every block', () => {
  expect(unusedBlocks()).toEqual([])
})
