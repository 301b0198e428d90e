import { afterAll, describe, expect, it } from '@jest/globals'
import { once } from 'node:events'
import * as fs from 'node:fs'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { PassThrough } from 'node:stream'
import { buffer } from 'node:stream/consumers'
import { filter, firstValueFrom, lastValueFrom, NEVER } from 'rxjs'
import type { Io } from '../../cli/io.js'
import { run } from '../../cli/program.js'
import { openRaft } from '../../streams/replica/openRaft.js'
import { utf8 } from '../../streams/index.js'
import { diskStorage } from '../../streams/storage/disk/diskStorage.js'
import { readHoldings } from '../../streams/storage/disk/holdings.js'
import { freePorts } from '../e2e/processes.js'

const scratch = fs.mkdtempSync(join(tmpdir(), 'rxraft-cli-autopilot-'))
afterAll(() => fs.rmSync(scratch, { recursive: true }))
const fresh = (): string => join(fs.mkdtempSync(join(scratch, 'case-')), 'n1')

const say = async (args: string[], env = {}) => {
  const io = { env, stdin: new PassThrough(), stdout: new PassThrough(), stderr: new PassThrough(), interrupt$: NEVER } as unknown as Io
  const outcome = (await run(args, '0', () => undefined, io))!
  return { tag: outcome._tag, text: JSON.stringify(outcome) }
}

const peers = ['--peers', 'n1=127.0.0.1:7501/7401,n2=127.0.0.1:7502/7402,n3=127.0.0.1:7503/7403']
const secret = { RXRAFT_SECRET: 'a secret of more than thirty-two characters' }

it.each([
  [[], {}, 'or serve with --autopilot'],
  [['--heal'], {}, 'holds no server'],
  [['--autopilot', '--shards', '/a/'], {}, '`rxraft init` once'],
  [['--autopilot', '--lost', 'n2'], {}, 'leave out --lost'],
  [['--autopilot', '--id', 'n4'], {}, '--address HOST:PEER-PORT/HTTP-PORT'],
  [['--address', '127.0.0.1:1/2'], {}, '--address needs --autopilot'],
  [['--autopilot', '--listen', '0.0.0.0', '--insecure'], {}, '--insecure is not enough'],
  [['--autopilot', '--listen', '0.0.0.0'], secret, 'The secret protects only the port for servers'],
  [['--autopilot', '--peer-ca', 'a', '--peer-cert', 'b', '--peer-key', 'c'], secret, 'one of the two'],
  [['--autopilot'], { RXRAFT_SECRET: 'a secret, but short' }, 'at least 32 characters'],
  [['--autopilot', '--secret-file', join(scratch, 'none')], secret, 'none'],
])('serve %j is refused, makes no directory and shows no secret', async (flags, env, advice) => {
  const data = fresh()
  const { tag, text } = await say(['serve', '--id', 'n1', ...peers, '--data', data, ...flags], env)
  expect([tag === 'Done', fs.existsSync(data), /a secret of|but short/.test(text)]).toEqual([false, false, false])
  expect(text).toContain(advice)
})

/** The directory of a bare server that has committed a command. */
const withData = async (): Promise<string> => {
  const data = fresh()
  const server = await openRaft({ id: 'n1', peers: 'local', data, codec: utf8, log: null, recorderBytes: 0 })
  await firstValueFrom(server.leader$.pipe(filter(Boolean)))
  expect(await lastValueFrom(server.propose('kept'))).toMatchObject({ _tag: 'Applied' })
  await lastValueFrom(server.close(), { defaultValue: null })
  return data
}

const remove = (data: string, ...names: string[]): void => names.forEach((name) => fs.rmSync(join(data, name), { force: true }))

const cutShort = (data: string, name: string, ...unwritten: string[]): void => {
  remove(data, ...unwritten)
  fs.truncateSync(join(data, name), 9)
}

describe('init --if-empty', () => {
  const init = (data: string, id = 'n1') => say(['init', '--if-empty', '--id', id, ...peers, '--data', data])

  it('keeps the server that is there, and refuses another one', async () => {
    const data = fresh()
    await init(data)
    const identity = fs.readFileSync(join(data, 'identity.json'))
    expect([(await init(data)).tag, (await init(data, 'n2')).tag]).toEqual(['Done', 'Refused'])
    expect(fs.readFileSync(join(data, 'identity.json'))).toEqual(identity)
  })

  it.each([
    ['before the identity had its name', (data: string) => fs.renameSync(join(data, 'identity.json'), join(data, 'identity.json.new'))],
    ['within the vote', (data: string) => cutShort(data, 'vote', 'identity.json')],
    ['within the log', (data: string) => cutShort(data, '0000000001.log', 'identity.json', 'vote')],
  ])('finishes after a crash %s', async (_, crash) => {
    const data = fresh()
    await init(data)
    remove(data, 'identity')
    crash(data)
    expect([(await init(data)).tag, (await say(['verify', data])).tag]).toEqual(['Done', 'Done'])
  })

  it('changes nothing where a log with entries has lost its identity', async () => {
    const data = await withData()
    remove(data, 'identity', 'identity.json', 'cluster.json', 'runs', 'vote')
    expect((await init(data)).tag).toBe('Refused')
    expect(fs.readdirSync(data)).toEqual(['0000000001.log'])
  })
})

it.each(['verify', 'repair', 'recover'])('%s advises no command for an empty directory, which may be that of an app', async (command) => {
  const data = fresh()
  fs.mkdirSync(data, { recursive: true })
  const { text } = await say([command, data, ...(command === 'recover' ? [fresh()] : [])])
  expect(text).toMatch(/holds no server\. Check the path\.[^`]*$/)
})

it('recover appends nothing to the log of a state machine that is not a key/value store', async () => {
  const [data, recovered] = [await withData(), fresh()]
  remove(data, 'cluster.json') // as `bootstrap` makes it
  expect((await say(['recover', data, recovered])).text).toContain('bootstrapToJoin')
  const lastIndexIn = async (directory: string) => (await lastValueFrom(readHoldings(diskStorage(directory)))).lastIndex
  expect(await lastIndexIn(recovered)).toBe(await lastIndexIn(data))
})

it('repair keeps the files within a directory that cannot be renamed, and its replica founds no cluster', async () => {
  const data = await withData()
  const { incarnation } = JSON.parse(fs.readFileSync(join(data, 'identity.json'), 'utf8')) as { incarnation: string }
  const kept = `damaged-${incarnation.slice(0, 8)}`
  fs.mkdirSync(`${data}.${kept}/taken`, { recursive: true }) // The rename fails, as that of a mount point does.
  const damaged = fs.readFileSync(join(data, '0000000001.log')).fill(0xff, 30, 60)
  fs.writeFileSync(join(data, '0000000001.log'), damaged)
  expect((await say(['repair', data])).tag).toBe('Done')
  expect(fs.readFileSync(join(data, kept, '0000000001.log')).equals(damaged)).toBe(true)
  expect((await say(['recover', data, fresh()])).text).toContain('has no data')
  const server = await openRaft({ id: 'n1', peers: 'local', data, log: null, recorderBytes: 0 })
  expect(server.health().reason).toContain('n1 has seen data')
  await lastValueFrom(server.close(), { defaultValue: null })
})

it('repair does not set the whole log of the only voter aside for a damaged cluster.json', async () => {
  const data = await withData()
  fs.writeFileSync(join(data, 'cluster.json'), '')
  expect((await say(['repair', data])).text).toContain('rxraft recover')
  expect((await say(['recover', data, fresh()])).tag).toBe('Done')
})

it.each(['verify', 'repair', 'recover'])('%s says to stop the server that has the directory open', async (command) => {
  const data = fresh()
  const server = await openRaft({ id: 'n1', peers: 'local', data, log: null, recorderBytes: 0 })
  const { text } = await say([command, data, ...(command === 'recover' ? [fresh()] : [])])
  await lastValueFrom(server.close())
  expect(text).toMatch(/id \d+\)?\. Stop that server first\. Nothing was done\."/)
})

it('recover names the old cluster by its founding, as verify does', async () => {
  const data = await withData()
  const [named] = /is n1 of rxraft-[\da-f]{32},/.exec((await say(['verify', data])).text)!
  expect((await say(['recover', data, fresh()])).text).toContain(named)
})

it.each([
  ['refuses its status, as with users', (open: number, closed: number) => `${closed}/${open}`],
  ['has only its port for servers within reach', (open: number, closed: number) => `${open}/${closed}`],
])('recover notices a member that runs and %s', async (_, portsOf) => {
  const problem = { error: { tag: 'Unauthenticated', message: 'This server has users.' } }
  const member = createServer((_request, response) => response.writeHead(401).end(JSON.stringify(problem))).listen(0, '127.0.0.1')
  await once(member, 'listening')
  const [own, ownHttp, closed] = await freePorts(3)
  const list = `n1=127.0.0.1:${own!}/${ownHttp!},n2=127.0.0.1:${portsOf((member.address() as AddressInfo).port, closed!)}`
  const [data, recovered] = [fresh(), fresh()]
  await say(['init', '--id', 'n1', '--peers', list, '--data', data])
  const { text } = await say(['recover', data, recovered])
  member.close()
  expect([text, fs.existsSync(recovered)]).toEqual([expect.stringContaining('n2 still answers'), false])
})

describe('the backup of a replica', () => {
  const open = (data: string) => openRaft({ id: 'n1', peers: 'local', data, codec: utf8, log: null, recorderBytes: 0 })
  const saved = async (): Promise<string> => {
    const [server, file] = [await open(await withData()), fresh()]
    fs.writeFileSync(file, await buffer(server.backup()))
    await lastValueFrom(server.close())
    return file
  }

  it('is verified, and restored once into a directory that has its commands', async () => {
    const [file, data] = [await saved(), fresh()]
    expect(await say(['verify', file])).toEqual({
      tag: 'Done',
      text: expect.stringMatching(/of a replica of rxraft, up to entry \d+\. Its/),
    })
    expect((await say(['restore', file, '--data', data])).text).toContain('Say --id NAME')
    const restore = () => say(['restore', file, '--id', 'n1', '--data', data])
    expect(await restore()).toEqual({ tag: 'Done', text: expect.stringContaining('Restore no other replica') })
    expect(await restore()).toEqual({
      tag: 'Refused',
      text: expect.stringMatching(/is not empty.*name an empty one, or stop what runs on this one, and then move it aside/),
    })
    const server = await open(data)
    expect(await firstValueFrom(server.changes())).toMatchObject({ command: 'kept' })
    await lastValueFrom(server.close())
  })

  it('is refused if it is cut short, and makes no directory', async () => {
    const [file, data] = [await saved(), fresh()]
    fs.truncateSync(file, fs.statSync(file).size - 1)
    const refusal = { tag: 'Refused', text: expect.stringContaining('damaged or not complete') }
    expect([await say(['verify', file]), await say(['restore', file, '--id', 'n1', '--data', data])]).toEqual([refusal, refusal])
    expect(fs.existsSync(data)).toBe(false)
  })
})
