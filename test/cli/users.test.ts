import { afterAll, beforeAll, describe, expect, it } from '@jest/globals'
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { PassThrough, Readable } from 'node:stream'
import { NEVER } from 'rxjs'
import type { Command, CommandCall } from '../../cli/command.js'
import { loggedIn } from '../../cli/client/loggedIn.js'
import { auth } from '../../cli/commands/auth.js'
import { get } from '../../cli/commands/get.js'
import { role } from '../../cli/commands/role.js'
import { user } from '../../cli/commands/user.js'
import type { Io } from '../../cli/io.js'
import { exitCodeOf, type CliOutcome } from '../../cli/outcome.js'
import { type HttpCluster, httpCluster } from '../products/kv/rest/httpCluster.js'

let cluster: HttpCluster
let settings: CommandCall['settings']
let folder: string
beforeAll(async () => {
  cluster = await httpCluster()
  await cluster.leader()
  settings = { endpoints: Object.values(cluster.peers) }
  folder = await mkdtemp(join(tmpdir(), 'rxraft-users-'))
})
afterAll(async () => {
  cluster.close()
  await rm(folder, { recursive: true })
})

const ioWith = (stdin: NodeJS.ReadableStream, stderr = new PassThrough()): Io =>
  ({ env: {}, stdin, stdout: new PassThrough(), stderr, interrupt$: NEVER }) as unknown as Io

/** A terminal in which this is typed, and all that appears there. */
const terminal = (...typed: ReadonlyArray<string>) => {
  const stdin = new PassThrough()
  Object.assign(stdin, { isTTY: true, setRawMode: () => stdin })
  const screen = new PassThrough()
  const left = [...typed]
  const shown: string[] = []
  screen.on('data', (bytes: Buffer) => {
    shown.push(bytes.toString())
    if (bytes.toString().endsWith(': ')) stdin.write(left.shift() ?? '')
  })
  return { io: ioWith(stdin, screen), shown }
}

const printed = (outcome: CliOutcome): unknown => [exitCodeOf(outcome), outcome._tag === 'Done' ? outcome.text : outcome.reason]
const run = async (command: Command, line: string, more: Partial<CommandCall> = {}): Promise<unknown> =>
  printed(await command({ args: line.split(' '), options: {}, settings, json: false, io: ioWith(Readable.from([])), ...more }))

describe('rxraft user, role and auth', () => {
  it.each<readonly [Command, string, Partial<CommandCall>]>([
    [user, 'remove ann', {}],
    [user, 'add', {}],
    [user, 'list ann', {}],
    [user, 'grant-role ann', {}],
    [user, 'passwd ann', { options: { withoutPassword: true } }],
    [role, 'show reader', {}],
    [role, 'list reader', {}],
    [role, 'add', {}],
    [role, 'add reader writer', {}],
    [role, 'add reader', { options: { prefix: true } }],
    [role, 'grant-permission reader all a', {}],
    [role, 'grant-permission reader read', {}],
    [role, 'revoke-permission reader a b', { options: { prefix: true } }],
    [auth, 'on', {}],
  ])('is not understood: %p %s', async (command, line, more) => {
    expect(await run(command, line, more)).toEqual([2, 'Usage'])
  })

  it('make a user who may read a prefix, and who logs in', async () => {
    expect(await run(auth, 'enable')).toEqual([1, 'RootUserNotExist'])
    const typing = terminal('secret\r', 'sec\u007fcret\r')
    expect(await run(user, 'add root', typing)).toEqual([0, 'root is a user\n'])
    expect(typing.shown.join('')).toBe('New password of root: \nThe same again: \n')
    expect(await run(user, 'grant-role root root')).toEqual([0, 'root has the role root\n'])
    expect(await run(role, 'add reader')).toEqual([0, 'reader is a role\n'])
    expect(await run(role, 'grant-permission reader read a/', { options: { prefix: true } })).toEqual([0, 'reader may read a/\n'])
    expect(await run(role, 'grant-permission reader write b d')).toEqual([0, 'reader may write b to d\n'])
    expect(await run(role, 'get reader')).toEqual([0, 'read\ta/*\nwrite\tb to d\n'])
    expect(await run(user, 'add ann', { io: ioWith(Readable.from([Buffer.from('pass\nnot this')])) })).toEqual([0, 'ann is a user\n'])
    expect(await run(user, 'grant-role ann reader')).toEqual([0, 'ann has the role reader\n'])
    expect(await run(user, 'list')).toEqual([0, 'ann\nroot\n'])
    expect(await run(auth, 'enable')).toEqual([0, 'users are enabled: every request needs one\n'])
    expect(await run(auth, 'status')).toEqual([0, 'users are enabled\n'])
    expect(await run(user, 'list')).toEqual([1, 'Unauthenticated'])

    const file = join(folder, 'password')
    await writeFile(file, 'pass\n')
    const ann = await loggedIn({ ...settings, user: 'ann', passwordFile: file }, ioWith(Readable.from([])))
    if (ann._tag === 'Left') throw new Error(JSON.stringify(ann.left))
    expect(await run(user, 'get ann', { settings: ann.right })).toEqual([0, 'reader\n'])
    expect(await run(user, 'list', { settings: ann.right })).toEqual([1, 'Forbidden'])
    expect(await run(get, 'a/x', { settings: ann.right })).toEqual([4, 'NotFound'])
    expect(await run(get, 'x', { settings: ann.right })).toEqual([1, 'AuthRefused'])
  })

  it('a login fails with another password, or where nothing can be asked', async () => {
    const asked = async (io: Io): Promise<unknown> => {
      const known = await loggedIn({ ...settings, user: 'ann' }, io)
      return known._tag === 'Left' ? printed(known.left) : 'logged in'
    }
    expect(await asked(terminal('pass\n').io)).toBe('logged in')
    expect(await asked(terminal('word\n').io)).toEqual([1, 'Unauthenticated'])
    expect(await asked(terminal('\u0003').io)).toEqual([1, 'Interrupted'])
    expect(await asked(ioWith(Readable.from([])))).toEqual([2, 'Usage'])
  })

  it('a user who was named for scripts does no harm while users are disabled', async () => {
    const root = await loggedIn({ ...settings, user: 'root' }, terminal('secret\n').io)
    expect(await run(auth, 'disable', { settings: root._tag === 'Right' ? root.right : {} })).toEqual([0, expect.any(String)])
    const known = await loggedIn({ ...settings, user: 'root' }, terminal('secret\n').io)
    expect(known).toEqual({ _tag: 'Right', right: settings })
  })

  it('passwords that differ change nothing, nor does an empty one', async () => {
    expect(await run(user, 'passwd ann', terminal('one\r', 'two\r'))).toEqual([2, 'Usage'])
    expect(await run(user, 'passwd ann', terminal('\r', '\r'))).toEqual([2, 'Usage'])
    expect(await run(user, 'passwd ann')).toEqual([2, 'Usage'])
    const file = join(folder, 'empty')
    await writeFile(file, '\nsecret\n')
    const known = await loggedIn({ ...settings, user: 'ann', passwordFile: file }, ioWith(Readable.from([])))
    expect(known).toMatchObject({ left: { message: expect.stringContaining('the first line of') } })
  })
})
