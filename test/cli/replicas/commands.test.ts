import { afterAll, beforeAll, describe, expect, it } from '@jest/globals'
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { type AddressInfo, connect, createServer } from 'node:net'
import { join } from 'node:path'
import { pipeline } from 'node:stream'
import { utf8 } from '../../../streams/index.js'
import { openRaft, restoreReplica } from '../../../streams/node.js'
import { freePorts } from '../../e2e/processes.js'
import { box, peersAt, Site, start, until } from './site.js'

const site = new Site()
const ports = await freePorts(5)
const [peers, secret] = [peersAt(ports.slice(0, 3)), 's'.repeat(32)]
const env = { RXRAFT_REPLICAS: peers, RXRAFT_SECRET: secret }
const rxraft = (line: string, input?: string | Uint8Array) => start(env, line, input).ended
const saying = (text: string) => expect.stringContaining(text)
const keysIn = ({ out }: { readonly out: string }) => out.match(/^[^\t\n]+/gm) ?? []

const backup = join(site.root, 'backup')
const odd = '\u001b[2J\t\n\u202e\u009b\u2028李$&'
const rows = Array.from({ length: 5_000 }, (_, i) => ({
  id: `b${String(i).padStart(4, '0')}`,
  owner: ['ann', 'anna', '7'][i % 3]!,
  seat: i,
}))
let saved: object
/** The roles that the makers of that backup had then. */
const makers: unknown[] = []
let stores: ReadonlyArray<Awaited<ReturnType<Site['open']>>>
const at = (role: string): string => `--replicas 127.0.0.1:${ports[stores.findIndex((one) => one.health().role === role)]}`

beforeAll(async () => {
  stores = await Promise.all(['n1', 'n2', 'n3'].map((id) => site.open(id, { peers, secret, heal: false })))
  await until(() => stores.every((one) => one.health().isReady && one.size().maxBytes !== null))
  await stores[0]!.dispatch(box.booked([...rows, { id: `z${odd}`, owner: odd, seat: -1 }])).result()
  await stores[0]!.dispatch(box.noted({ list: [1, Uint8Array.of(1, 2)], $ref: null })).result()
  await until(() => stores.every((one) => one.health().isReady) && stores.some((one) => one.health().role === 'Leader'))
  for (const one of stores) one.event$.subscribe(({ message }) => message.includes('takes a backup') && makers.push(one.health().role))
  saved = await rxraft(`backup ${backup} ${at('Leader')}`)
}, 60_000)
afterAll(() => site.close())

describe.each([
  ['a cluster', 'state'],
  ['a backup', `state --backup ${backup}`],
])('rxraft state, from %s,', (_, state) => {
  it('shows a value, with a summary for each table', async () => {
    const note = { list: [1, { $bytes: 'AQI=' }], $$ref: null }
    const bookings = { $table: { rows: 5_001, indexes: ['owner,seat', 'seat'] } }
    expect(JSON.parse((await rxraft(state)).out)).toEqual({ box: { note, bookings } })
    expect(await rxraft(`${state} box bookings b0004 owner --json`)).toMatchObject({ value: 'anna', version: 1 })
    expect(await rxraft(`${state} box note $ref`)).toMatchObject({ code: 0, out: 'null\n' })
  })

  it.each([
    ['--from b0010 --to b0012', ['b0010', 'b0011']],
    ['--to b0002 --reverse', ['b0001', 'b0000']],
    ['--by owner --is ann --reverse --limit 2', ['b4998', 'b4995']],
    ['--by owner --is "7" --limit 1', ['b0002']],
    ['--by owner,seat --is ["anna",4]', ['b0004']],
    ['--by seat --from 9 --to 11', ['b0009', 'b0010']],
    ['--by owner --is ann --count', ['1667']],
  ])('finds the rows of %s', async (flags, keys) => {
    expect(keysIn(await rxraft(`${state} box bookings ${flags}`))).toEqual(keys)
  })

  it.each(['', ' --by owner --reverse'])('gives each row once, in pages or at once%s', async (order) => {
    const line = `${state} box bookings${order}`
    const first = await rxraft(line)
    const rest = await rxraft(`${line} --all ${/--after [\w-]+/.exec(first.err)![0]}`)
    expect([keysIn(first).length, rest]).toMatchObject([100, { count: 4_901, next: null }])
    expect(first.out + rest.out).toBe((await rxraft(`${line} --all`)).out)
    expect(await rxraft(`${state} box bookings --by seat ${/--after [\w-]+/.exec(first.err)![0]}`)).toMatchObject({ code: 1 })
  })

  it('lets no text steer a terminal, and gives it exactly with --json', async () => {
    const [text, json] = [await rxraft(`${state} box bookings --from z`), await rxraft(`${state} box bookings --from z --json`)]
    expect((text.out + json.out).match(/[\p{Cc}\u202e]/gu)).toEqual(['\t', '\n', '\n'])
    expect(JSON.parse(json.out)).toEqual({ key: `z${odd}`, row: { owner: odd, seat: -1 } })
  })

  it.each([
    ['box.bookings', 4, 'Write spaces'],
    ['box constructor', 4, '["note", "bookings"]'],
    ['box bookings b', 4, 'this table'],
    ['box note --limit 1', 1, 'not a table'],
    ['box bookings --by place', 1, 'seat or owner,seat'],
    ['box bookings --by seat --is [1,2]', 1, 'got 2'],
    ['box bookings --by owner --is [ann]', 1, 'list of them in JSON'],
    ['box bookings --after b0001', 1, 'use --from'],
    ['box bookings --is ann', 2, 'goes with --by'],
    ['box bookings --all --limit 1', 2, 'only one'],
  ])('refuses %s', async (line, code, advice) => {
    expect(await rxraft(`${state} ${line}`)).toMatchObject({ code, out: '', message: saying(advice) })
  })

  it('says that a number finds no text', async () => {
    expect(await rxraft(`${state} box bookings --by owner --is 7`)).toMatchObject({ count: 0, err: saying(`write '"7"'`) })
  })
})

describe('rxraft dispatch', () => {
  it('gives the reducer its payload and user, prints the answer, and is logged without the payload', async () => {
    const payload = Buffer.from('\ufeff{ "$$ä": { "$bytes": "AQI=" } }\r\n', 'utf16le')
    expect(await rxraft('dispatch box/noted - --as Zoë', payload)).toMatchObject({ code: 0, answer: { user: 'Zoë' } })
    expect(await stores[2]!.read((state) => state.box.note)).toEqual({ $ä: Uint8Array.of(1, 2) })
    expect(await rxraft('dispatch box/dated "2031-05-01"')).toMatchObject({ answer: 2031 })
    const logged: string[] = []
    for (const { event$ } of stores) event$.subscribe(({ message }) => logged.push(message))
    expect(logged).toContain('The command line at 127.0.0.1 dispatches box/noted.')
  })

  it.each([
    ['box/noted "no"', { code: 1, reason: 'Declined', declinedWith: 'not-so' }],
    ['box/noted "bug"', { code: 1, reason: 'Threw' }],
    ['box/booked [{"id":1}]', { code: 1, reason: 'InvalidCommand' }],
    ['box/dated 5', { code: 1, reason: 'InvalidCommand' }],
    ['box/constructor', { code: 1, reason: 'InvalidCommand' }],
    ['box/noted {"__proto__":{"a":1}}', { code: 1, reason: 'InvalidCommand' }],
    ['box/noted {"$bytes":"?!"}', { code: 2, message: saying('base64') }],
    ['box/noted 1e999', { code: 1, reason: 'InvalidCommand' }],
    ['box/noted 1 --as=', { code: 1, reason: 'InvalidOption' }],
    ['box/noted ann', { code: 2, message: saying('double quotes') }],
    ['box/noted {"a":1,}', { code: 2, message: 'The payload is not JSON (line 1: a comma too many).' }],
    ['box/noted {"$ref":1}', { code: 2, message: saying('write $$ref') }],
    ['box/noted 9007199254740993', { code: 2, message: saying('round') }],
    ['box/noted 1 --cluster staging', { code: 1, reason: 'OtherReplica' }],
    [`box/noted 1 --replicas n2=127.0.0.1:${ports[0]}`, { code: 1, message: saying('It is n1') }],
  ])('changes nothing with %s', async (line, outcome) => {
    const before = await stores[0]!.read()
    expect(await rxraft(`dispatch ${line}`)).toMatchObject(outcome)
    expect(Object.is(await stores[0]!.read(), before)).toBe(true)
  })

  it('refuses a payload that is too deep or too long', async () => {
    expect(await rxraft('dispatch box/noted -', '['.repeat(1e5) + ']'.repeat(1e5))).toMatchObject({ message: saying('too deeply') })
    expect(await rxraft('dispatch box/noted -', `"${'x'.repeat(5 << 20)}"`)).toMatchObject({ message: saying('maxCommandBytes') })
  })

  it('names the size of a long payload and the limit, before it reads the payload', async () => {
    const message = saying('has 6000003 bytes, and maxCommandBytes is 4194304')
    expect(await rxraft('dispatch box/booked -', `[${'{},'.repeat(2e6)}1]`)).toMatchObject({ code: 1, reason: 'Overloaded', message })
    const almost = `"${'x'.repeat((4 << 20) - 2)}"`
    expect(await rxraft('dispatch box/noted -', almost)).toMatchObject({ message: saying('4194304 bytes, and more as an entry') })
    expect(await rxraft('dispatch box/noted -', `[${' '.repeat(5e6)}"${'\\u0041'.repeat(8e5)}"]`)).toMatchObject({ code: 0 })
  }, 60_000)

  it.each([
    ['--lines', 'ann', 'not JSON (invalid symbol). A string needs double quotes.\n'],
    ['--lines', '{\n"a": 1\n}', 'Each line must be one whole payload'],
    ['--lines', '// rows', 'not JSON (invalid comment token).\n'],
    ['--lines', '{"a":NaN}', 'JSON has no NaN'],
    ['-', '1\n2', 'use --lines'],
  ])('with %s, gives advice that fits %j', async (flag, input, advice) => {
    expect(await rxraft(`dispatch box/noted ${flag}`, input)).toMatchObject({ code: 2, message: saying(advice) })
  })

  it('sends all lines over one connection, and says at a signal where to go on', async () => {
    let connections = 0
    const relay = createServer((caller) => {
      connections++
      pipeline(caller, connect(ports[0]!, '127.0.0.1'), caller, () => undefined)
    }).listen(0, '127.0.0.1')
    await once(relay, 'listening')
    const lines = Array.from({ length: 5_000 }, (_, i) => `${i + 1}\n`).join('')
    await stores[0]!.dispatch(box.noted(0)).result()
    const sending = start(env, `dispatch box/noted --lines --replicas 127.0.0.1:${(relay.address() as AddressInfo).port}`, lines)
    await until(() => Number(stores[0]!.getState().box.note) >= 5)
    sending.interrupt$.next('SIGINT')
    const outcome = await sending.ended.finally(() => relay.close())
    const last = Number(await stores[0]!.read((state) => state.box.note))
    expect(outcome).toMatchObject({ code: 1, reason: 'Interrupted', reduced: last, message: saying(`go on with line ${last + 1}.`) })
    expect(connections).toBe(1)
  })

  it('sends lines in order, goes on after a decline, and stops at any other failure', async () => {
    expect(await rxraft('dispatch box/noted --lines', '1\n"no"\n \n2')).toMatchObject({
      code: 1,
      reduced: 2,
      declined: 1,
      err: saying('line 2'),
    })
    expect(await rxraft('dispatch box/noted --lines', '3\n{\n4\n')).toMatchObject({ code: 2, reduced: 1, line: 2 })
    expect(await rxraft('state box note')).toMatchObject({ value: 3 })
  })
})

describe('rxraft follow', () => {
  it('prints the commands of a type from now on, until its limit or a signal', async () => {
    const [text, json] = [start(env, 'follow box/no --limit 2'), start(env, 'follow --patches --json')]
    await Promise.all([text.following(), json.following()])
    for (const command of [box.noted('ä\n'), box.booked([]), box.noted('no')])
      await stores[1]!.dispatch<unknown, unknown>(command, { user: 'a\tb' }).outcome()
    expect((await text.ended).out.replace(/^\d+\t/gm, '')).toBe('Reduced\tbox/noted\ta\\tb\t"ä\\n"\nDeclined\tbox/noted\ta\\tb\t"no"\n')
    await until(() => json.printed.out.includes('Declined'))
    json.interrupt$.next('SIGINT')
    expect(await json.ended).toMatchObject({ code: 0, commands: 3 })
    expect(JSON.parse(json.printed.out.split('\n')[0]!)).toMatchObject({ user: 'a\tb', patches: [{ path: ['box', 'note'], value: 'ä\n' }] })
  })
})

describe('the commands that servers have too', () => {
  it('status finds all members from one', async () => {
    const ready = { isReady: true, store: { bytes: expect.any(Number) } }
    expect(await rxraft(`status ${at('Follower')}`)).toMatchObject({
      code: 0,
      leader: stores[0]!.health().leader,
      servers: [ready, ready, ready],
    })
  })

  it('backup spares the leader, also if only that is named', () => {
    expect([saved, makers]).toMatchObject([{ code: 0 }, ['Follower']])
  })

  it('transfer and member find the leader from a follower', async () => {
    const { id } = stores.find((one) => one.health().role === 'Follower')!
    expect(await rxraft(`transfer --to ${id} ${at('Follower')}`)).toMatchObject({ code: 0, leader: id })
    expect(await rxraft('transfer --to N9')).toMatchObject({ code: 1, reason: 'InvalidOption' })
    await site.open('n4', { peers, secret, heal: false, address: `127.0.0.1:${ports[3]}` })
    expect(await rxraft('member add n4')).toMatchObject({ code: 2 })
    expect(await rxraft(`member add n4=127.0.0.1:${ports[3]} ${at('Follower')}`)).toMatchObject({ code: 0, out: saying('caught up: n4') })
    expect((await rxraft('member list')).out).toMatch(/^n4 +voter +127/m)
    expect(await rxraft('member remove n4')).toMatchObject({ code: 0, members: { length: 3 } })
    expect(await rxraft('member promote n9')).toMatchObject({ code: 1, reason: 'InvalidChange' })
  }, 30_000)

  it('backup makes a file that restores, and state refuses a damaged one', async () => {
    expect(saved).toMatchObject({ code: 0, file: backup, cluster: 'rxraft' })
    const data = join(site.root, 'restored')
    await restoreReplica(backup, { id: 'n1', data })
    expect(await (await site.open('n1', { peers: 'local', data })).read((state) => state.box.bookings.size)).toBe(5_001)
    expect(await rxraft(`state --backup ${site.file('cut', readFileSync(backup).subarray(0, -1))}`)).toMatchObject({
      message: saying('damaged'),
    })
  }, 30_000)

  it('incident asks for the directories of replicas', async () => {
    expect(await rxraft('incident')).toMatchObject({ code: 2, message: saying('Name their data directories') })
  })

  it('never guess between replicas and servers, and point to --replicas', async () => {
    const address = `127.0.0.1:${ports[0]}`
    expect(await start({ ...env, RXRAFT_ENDPOINTS: address }, 'transfer').ended).toMatchObject({ code: 2, message: saying('Both') })
    expect(await rxraft(`status --replicas ${address} --group 1`)).toMatchObject({ code: 2 })
    for (const flag of [`--endpoints ${address}`, `--peers ${peers}`])
      expect(await rxraft(`status ${flag}`)).toMatchObject({ ok: false, message: saying('in --replicas') })
  })

  it('work at a replica of openRaft, which refuses the others', async () => {
    const [own, file] = [peersAt(ports.slice(4)), join(site.root, 'of-raft')]
    site.opened.push(await openRaft({ ...site.optionsOf('n1'), peers: own, secret, codec: utf8 }))
    for (const line of ['member list', 'status', `backup ${file}`])
      expect(await rxraft(`${line} --replicas ${own}`)).toMatchObject({ code: 0 })
    for (const line of ['state', 'follow', 'dispatch a/b', 'activate 2'])
      expect(await rxraft(`${line} --replicas ${own}`)).toMatchObject({ reason: 'NoStore' })
    expect(await rxraft(`state --backup ${file}`)).toMatchObject({ code: 1, message: saying('openRaft') })
  }, 30_000)
})

it('commands pass a stopped replica, and without a majority only --stale reads', async () => {
  // The first one waits until n1 serves. During an election the second one would pass it.
  const alone = start(env, `follow --replicas 127.0.0.1:${ports[0]}`)
  await alone.following()
  const following = start(env, 'follow box/noted --limit 1')
  await following.following()
  await stores[1]!.dispatch(box.booked([])).result()
  stores[0]!.kill()
  expect(await alone.ended).toMatchObject({ code: 5, reason: 'Unavailable' })
  await until(() => /is lost.*following/s.test(following.printed.err))
  expect(await rxraft('dispatch box/noted 8')).toMatchObject({ code: 0 })
  const { out } = await rxraft(`status --replicas 127.0.0.1:${ports[0]},127.0.0.1:${ports[1]}`)
  expect(out).toMatch(new RegExp(`:${ports[0]} +n1 +–`))
  expect(out).not.toContain('known address')
  expect(await following.ended).toMatchObject({
    code: 0,
    out: expect.stringMatching(/^\d+\tSkipped\t.*\n\d+\tReduced\tbox\/noted\t–\t8\t–\torigin=operator\n$/),
  })
  await stores[2]!.read()
  stores[1]!.kill()
  const refusals = await Promise.all(['state', 'dispatch box/noted 9'].map((line) => rxraft(`${line} --timeout-ms 3000`)))
  expect(refusals).toMatchObject([{ code: 5 }, { code: 5, message: saying('nothing was done') }])
  expect(await rxraft('state box note --stale')).toMatchObject({ value: 8 })
}, 60_000)
