import { afterAll, describe, expect, it, jest } from '@jest/globals'
import { join } from 'node:path'
import { deserialize, serialize } from 'node:v8'
import { lastValueFrom } from 'rxjs'
import { z } from 'zod'
import { type Codec, json, scanMachine } from '../../../streams/index.js'
import { openRaft } from '../../../streams/node.js'
import { decline } from '../../../streams/store.js'
import { freePorts } from '../../e2e/processes.js'
import { now } from '../../server/cluster.js'
import { peersAt, Site, start, until } from './site.js'

jest.setTimeout(30_000)
const site = new Site()
afterAll(() => site.close())

const saying = (text: string) => expect.stringContaining(text)

type Cents = Record<string, number>

const Payment = z.object({ type: z.string().optional(), to: z.string(), cents: z.number() })
type Payment = z.infer<typeof Payment>

const pay = (cents: Cents, payment: Payment) => {
  if (payment.cents < 0) throw new RangeError(`${payment.to} is overdrawn`)
  if (payment.cents === 0) return decline('nothing')
  return { ...cents, [payment.to]: (cents[payment.to] ?? 0) + payment.cents }
}

/** Its codec of commands writes any value, and reads only payments. */
const open = async (codec?: Codec<Cents>, everyEntries = 1_000) => {
  const options = site.optionsOf('n1')
  const commands: Codec<Payment, unknown> = { encode: json<unknown>().encode, decode: (data) => Payment.parse(json().decode(data)) }
  const stateMachine = scanMachine(pay, {}, codec && { codec })
  const server = await openRaft({ ...options, peers: 'local', stateMachine, codec: commands, snapshots: { everyEntries } })
  site.opened.push(server)
  await until(() => server.health().isReady)
  const rxraft = (line: string) => start({}, `${line} --data ${options.data}`)
  const propose = async (...payments: ReadonlyArray<object>): Promise<void> => {
    for (const payment of payments) await Promise.allSettled([server.propose(payment as Payment).result()])
  }
  const stateOfBackup = async (path = '') => {
    const file = join(options.data, '..', `${site.opened.length}.backup`)
    await rxraft(`backup ${file}`).ended
    return start({}, `state ${path}--backup ${file}`).ended
  }
  return { server, rxraft, propose, stateOfBackup }
}

describe('rxraft follow at a scan', () => {
  it('prints each outcome, also behind a command that the codec refuses', async () => {
    const { rxraft, propose } = await open()
    await propose({ to: 'early', cents: 1 })
    const command = rxraft('follow --patches --limit 4')
    await command.following()
    await propose({ type: 'paid', to: 'ann', cents: 5 }, { to: 'ann', cents: 0 }, { cents: 'x' }, { to: '\x1b[2J\n', cents: -1 })
    const { code, out } = await command.ended
    expect(code).toBe(0)
    expect(out.replace(/^\d+\t/gm, '').split('\n')).toEqual([
      'Applied\tpaid\t–\t{"type":"paid","to":"ann","cents":5}',
      '\t{"op":"add","path":["ann"],"value":5}',
      'Declined\t(scan)\t–\t{"to":"ann","cents":0}',
      saying('Threw\t(scan)\t–\t{"cents":"x"}\t'),
      'Threw\t(scan)\t–\t{"to":"\\u001b[2J\\n","cents":-1}\tRangeError: \\x1b[2J\\n is overdrawn',
      '',
    ])
  })

  it('keeps the commands whose type has the prefix', async () => {
    const { rxraft, propose } = await open()
    const command = rxraft('follow pa --json --limit 1')
    await command.following()
    await propose({ to: 'ann', cents: 1 }, { type: 'sent', to: 'ann', cents: 2 }, { type: 'paid', to: 'ann', cents: 3 })
    const line: unknown = JSON.parse((await command.ended).out)
    expect(line).toMatchObject({ outcome: 'Reduced', type: 'paid', payload: { cents: 3 }, position: expect.any(String) })
  })
})

it('rxraft status counts the failed commands of a scan, and not the declined ones', async () => {
  const { rxraft, propose } = await open()
  await propose({ to: 'ann', cents: 1 }, { to: 'ann', cents: 0 })
  expect(await rxraft('status').ended).toMatchObject({ failing: [] })
  await propose({ to: 'ann', cents: -1 })
  const sentence = 'The reducer of the scan has failed in 1 of 3 runs since the replicas started.'
  expect(await rxraft('status').ended).toMatchObject({
    code: 0,
    failing: [sentence],
    out: saying(`${sentence}\nLook for the errors in the logs of the replicas. \`rxraft follow\``),
  })
})

it('the error of a command says whether the reducer or a codec has thrown', async () => {
  const { server } = await open(json(z.record(z.string(), z.number().max(9))))
  const resultOf = (payment: object) => server.propose(payment as Payment).result()
  await expect(resultOf({ to: 'ann', cents: -1 })).rejects.toThrow(/^The reducer threw/)
  await expect(resultOf({ to: 'ann', cents: 10 })).rejects.toThrow(/^A codec refused/)
  await expect(resultOf({ cents: 1 })).rejects.toThrow(/^A codec refused/)
})

it('a scan without a codec blames its reducer for a state that is not JSON', async () => {
  const { server } = await open()
  const pay = () => server.propose({ to: 'ann', cents: Number.MAX_VALUE }).result()
  await pay()
  await expect(pay()).rejects.toThrow(/^The reducer threw.*Infinity/)
})

describe('rxraft state --backup of a scan', () => {
  const payments = Array.from({ length: 7 }, (_, i) => ({ to: i % 2 === 0 ? 'Zoë' : '$bob', cents: i - 1 }))

  it.each([
    ['without a snapshot', undefined, 1_000, ''],
    ['with a snapshot', undefined, 4, ''],
    ['with a schema that only checks', json(z.record(z.string(), z.number())), 4, ''],
    [
      'with a codec that writes JSON',
      {
        encode: (state: object) => Buffer.from(JSON.stringify(state)),
        decode: (bytes: Uint8Array) => JSON.parse(Buffer.from(bytes).toString()) as never,
      },
      4,
      saying('as its codec has encoded it'),
    ],
  ])('follows the changes %s', async (_, codec, everyEntries, err) => {
    const { propose, stateOfBackup } = await open(codec, everyEntries)
    await propose(...payments)
    expect(await stateOfBackup()).toMatchObject({ code: 0, value: { Zoë: 9, $$bob: 6 }, err })
    expect(await stateOfBackup('Zoë ')).toMatchObject({ out: '9\n' })
  })

  it('says that only the program has its seed, or can read its own encoding', async () => {
    const { propose, stateOfBackup } = await open({ encode: serialize, decode: deserialize })
    await propose({ to: 'ann', cents: -1 })
    expect(await stateOfBackup()).toMatchObject({ code: 1, message: saying('still the seed') })
    await propose(...payments)
    expect(await stateOfBackup()).toMatchObject({ code: 1, message: saying('does not write JSON') })
  })
})

it('rxraft status shows the stateMachineVersion in force, and who holds the next one back', async () => {
  const peers = peersAt(await freePorts(3))
  const stateMachine = scanMachine(pay, {})
  const options = ['n1', 'n2', 'n3'].map((id) => ({ ...site.optionsOf(id), peers, stateMachine }))
  const openAt = async (i: number, stateMachineVersion: number) => {
    const server = await openRaft({ ...options[i]!, stateMachineVersion })
    site.opened.push(server)
    return server
  }
  const status = async (servers: ReadonlyArray<Awaited<ReturnType<typeof openAt>>>, version: number) => {
    await until(() => servers.every((server) => server.health().isReady && now(server.stateMachineVersion$) === version))
    return (await start({}, `status --replicas ${peers}`).ended).out
  }
  const [n1, n2, n3] = await Promise.all([openAt(0, 77), openAt(1, 77), openAt(2, 76)])
  const held = await status([n1, n2, n3], 76)
  expect(held.match(/yes +76 /g)).toHaveLength(3)
  expect(held).toContain('stateMachineVersion 77 waits for n3')
  await lastValueFrom(n3.close())
  const raised = await status([n1, n2, await openAt(2, 77)], 77)
  expect([raised.match(/yes +77 /g)?.length, raised.includes('waits for')]).toEqual([3, false])
})
