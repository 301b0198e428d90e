import { afterEach, describe, expect, it } from '@jest/globals'
import { createServer, type RequestListener } from 'node:http'
import type { AddressInfo } from 'node:net'
import { PassThrough } from 'node:stream'
import { NEVER } from 'rxjs'
import type { CommandCall } from '../../cli/command.js'
import { member } from '../../cli/commands/member.js'
import type { Io } from '../../cli/io.js'
import { exitCodeOf, type CliOutcome } from '../../cli/outcome.js'

const closing: (() => void)[] = []
afterEach(() => closing.splice(0).forEach((close) => close()))

/** The endpoint of a server that gives this answer. */
const answering = async (listener: RequestListener): Promise<string> => {
  const server = createServer(listener)
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve))
  closing.push(() => {
    server.close()
    server.closeAllConnections()
  })
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`
}

const run = (args: string, endpoints: ReadonlyArray<string> = [], more: Partial<CommandCall> = {}): Promise<CliOutcome> => {
  const out = new PassThrough().resume() as unknown as NodeJS.WriteStream
  const io: Io = { env: {}, stdin: process.stdin, stdout: out, stderr: out, interrupt$: NEVER }
  return member({ args: args.split(' '), options: {}, settings: { endpoints }, json: true, io, ...more })
}
const codeOf = (outcome: CliOutcome): unknown => [exitCodeOf(outcome), 'reason' in outcome ? outcome.reason : 'Done']

const line = (value: unknown): string => `${JSON.stringify(value)}\n`
const n4 = { id: 'n4', votes: true, incarnation: null, peerAddress: { host: '::1', port: 7501 } }
const committed = line({ stage: 'Committed', index: 7, joint: false, members: [n4] })
const refusal = (tag: string): string => line({ error: { tag, message: `${tag}: do something.` } })
const add = 'add n4=10.0.0.4:7501/7401'

describe('rxraft member', () => {
  it.each([
    ['shrink n1'],
    ['list n1'],
    ['add n4'],
    ['add'],
    ['remove'],
    ['promote N4'],
    ['demote n1=10.0.0.1:1/2'],
    ['readmit'],
    ['readmit n1 n2'],
    ['readmit N1'],
    ['move n1'],
    ['move'],
  ])('is not understood as %s', async (args) => {
    expect(codeOf(await run(args))).toEqual([2, 'Usage'])
  })

  it('sends the change in its arguments', async () => {
    const bodies: string[] = []
    const endpoint = await answering((req, res) => {
      req.on('data', (body: Buffer) => bodies.push(body.toString())).on('end', () => res.end(committed))
    })
    await run(add, [endpoint], { options: { learner: true } })
    await run('remove n1 n2', [endpoint])
    await run('remove n1', [endpoint], { options: { force: true } })
    await run('readmit n2', [endpoint])
    await run('readmit n2=10.0.0.9:7501/7401', [endpoint])
    await run('move n2=10.0.0.9:7501/7401', [endpoint])
    expect(bodies.map((body) => JSON.parse(body) as unknown)).toEqual([
      {
        add: [{ id: 'n4', peerAddress: { host: '10.0.0.4', port: 7501 }, clientAddress: { host: '10.0.0.4', port: 7401 }, learner: true }],
      },
      { remove: ['n1', 'n2'] },
      { remove: ['n1'], force: true },
      { remove: ['n2'], add: [{ id: 'n2', learner: false }] },
      {
        remove: ['n2'],
        add: [{ id: 'n2', peerAddress: { host: '10.0.0.9', port: 7501 }, clientAddress: { host: '10.0.0.9', port: 7401 }, learner: false }],
      },
      { move: [{ id: 'n2', peerAddress: { host: '10.0.0.9', port: 7501 }, clientAddress: { host: '10.0.0.9', port: 7401 } }] },
    ])
  })

  it.each([
    ['is done when the change is committed', 200, `${line({ stage: 'Added', ids: ['n4'], index: 6 })}\n${committed}`, [0, 'Done']],
    ['tells the steps of a sharded store', 200, line({ stage: 'Left', group: 2, machine: 'n1' }) + committed, [0, 'Done']],
    ['is refused with what the server says', 409, refusal('InvalidChange'), [1, 'InvalidChange']],
    ['is refused later', 200, line({ stage: 'Added', ids: ['n4'], index: 6 }) + refusal('NotCaughtUp'), [1, 'NotCaughtUp']],
    ['is in doubt when the server says so', 504, refusal('Indeterminate'), [3, 'Indeterminate']],
    ['is in doubt when the answer ends too early', 200, line({ stage: 'Added', ids: ['n4'], index: 6 }), [3, 'Lost']],
    ['is in doubt when the answer is not understood', 200, 'hello\n', [3, 'Lost']],
  ])('%s', async (_, status, body, expected) => {
    const endpoint = await answering((_req, res) => void res.writeHead(status).end(body))
    expect(codeOf(await run(add, [endpoint]))).toEqual(expected)
  })

  it('has an unknown outcome if the connection breaks, and then asks no other server', async () => {
    let others = 0
    const broken = await answering((_req, res) => res.destroy())
    const other = await answering((_req, res) => void (others++, res.end(committed)))
    expect([codeOf(await run(add, [broken, other])), others]).toEqual([[3, 'Lost'], 0])
  })

  it('waits for a change only until its time limit', async () => {
    const endpoint = await answering((_req, res) => void res.write(line({ stage: 'Added', ids: ['n4'], index: 6 })))
    expect(codeOf(await run(add, [endpoint], { settings: { endpoints: [endpoint], timeoutMs: 50 } }))).toEqual([3, 'Timeout'])
  })

  it('asks the next server if one does not run, or knows no leader', async () => {
    const leaderless = await answering((_req, res) => void res.writeHead(503).end(refusal('NoLeader')))
    const elsewhere = await answering((_req, res) => void res.writeHead(421).end(refusal('NotLeader')))
    const good = await answering((_req, res) => void res.end(committed))
    expect(codeOf(await run(add, ['http://127.0.0.1:1', leaderless, elsewhere, good]))).toEqual([0, 'Done'])
    expect(codeOf(await run(add, ['http://127.0.0.1:1', leaderless]))).toEqual([5, 'NoLeader'])
    expect(codeOf(await run(add, ['http://127.0.0.1:1']))).toEqual([5, 'Unavailable'])
  })

  it('lists the members, and says who leads', async () => {
    const learner = { id: 'n5', votes: false, incarnation: null }
    const listed = line({ leader: 'n4', joint: false, members: [n4, learner] })
    const outcome = await run('list', [await answering((_req, res) => void res.end(listed))])
    expect(outcome).toMatchObject({ _tag: 'Done', details: { leader: 'n4', members: [n4, learner] } })
    expect(outcome._tag === 'Done' && outcome.text).toBe(
      ['SERVER  ROLE     PEERS       CLIENTS', 'n4      leader   [::1]:7501  –', 'n5      learner  –           –', ''].join('\n'),
    )
  })
})
