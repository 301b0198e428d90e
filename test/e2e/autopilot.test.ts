import { afterAll, expect, it } from '@jest/globals'
import { spawn } from 'node:child_process'
import * as fs from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { exhaustMap, filter, firstValueFrom, interval } from 'rxjs'
import { freePortBase, killAll, run, Running, start } from './processes.js'
import { agree, until } from './servers.js'

const scratch = fs.mkdtempSync(join(tmpdir(), 'rxraft-autopilot-'))
afterAll(async () => {
  await killAll()
  fs.rmSync(scratch, { recursive: true })
})

const ids = ['n1', 'n2', 'n3']
const secret = 'a secret of more than thirty-two characters'
const bases = [await freePortBase(4), await freePortBase(), await freePortBase()]

const damage = (directory: string): void => {
  const file = join(directory, '0000000001.log')
  fs.writeFileSync(file, fs.readFileSync(file).fill(0xff, 30, 60))
}

const clusterAt = (base: number) => {
  const cwd = fs.mkdtempSync(join(scratch, 'serve-'))
  const peers = ids.map((id, i) => `${id}=127.0.0.1:${base + 101 + i}/${base + 1 + i}`).join()
  const options = { cwd, env: { RXRAFT_PEERS: peers, RXRAFT_SECRET: secret } }
  const urls = ids.map((_, i) => `http://127.0.0.1:${base + 1 + i}`)
  const serve = (id: string, ...flags: string[]) => start(['serve', '--id', id, '--data', id, ...flags], options)
  const anyOf = (all: Running[], what: RegExp) => Promise.any(all.map((one) => one.says(what)))
  return { cwd, urls, serve, anyOf, say: (...args: string[]) => run(args, options) }
}

it.concurrent(
  'servers with the store on the disk found a cluster, admit a repaired one, and keep a removed one out',
  async () => {
    const base = bases[0]!
    const { cwd, urls, serve, say, anyOf } = clusterAt(base)
    const [n1, n2, n3] = ids.map((id) => serve(id, '--autopilot', '--state', 'disk')) as [Running, Running, Running]
    await n1.says(/Founding the NEW, EMPTY cluster|n1 is empty, and joins/)
    const n4 = serve('n4', '--autopilot', '--address', `127.0.0.1:${base + 104}/${base + 4}`)
    await until(urls, agree)
    expect(await say('put', 'a', 'kept')).toMatchObject({ code: 0 })
    await anyOf([n1, n2, n3], /n4 has asked to join/)

    await n3.kill('SIGTERM')
    damage(join(cwd, 'n3'))
    expect((await serve('n3').exited).stderr).toContain('rxraft repair')
    expect(await say('repair', 'n3')).toMatchObject({ code: 0, stdout: expect.stringContaining('admits it by itself') })
    expect(fs.readdirSync(join(cwd, 'n3'))).toContain('state')

    // Members change one at a time, so this comes before the autopilot admits n3.
    expect(await say('member', 'remove', 'n4')).toMatchObject({ code: 0 })
    const repaired = serve('n3') // Its directory asks for the autopilot.
    const removed = { code: 1, stderr: expect.stringContaining('An operator has removed n4') }
    expect(await n4.exited).toMatchObject(removed)
    expect(await serve('n4', '--address', `127.0.0.1:${base + 104}/${base + 4}`).exited).toMatchObject(removed)

    await anyOf([n1, n2], /n3 has a new data directory/)
    await until(urls, (all) => all.every(({ keys }) => keys === 1))
    expect(JSON.stringify(await repaired.kill('SIGTERM'))).not.toMatch(/member readmit|init --join/)
  },
  120_000,
)

it.concurrent(
  'a cluster of `init --if-empty` with --heal admits a wiped volume',
  async () => {
    const { cwd, urls, serve, say, anyOf } = clusterAt(bases[1]!)
    const pod = async (id: string): Promise<Running> => {
      expect(await say('init', '--if-empty', '--id', id, '--data', id)).toMatchObject({ code: 0 })
      return serve(id, '--heal')
    }
    const [n1, n2, n3] = await Promise.all([pod('n1'), pod('n2'), pod('n3')])
    await until(urls, agree)
    expect(await say('put', 'a', 'kept')).toMatchObject({ code: 0 })
    await n3.kill('SIGKILL')
    fs.rmSync(join(cwd, 'n3'), { recursive: true })
    await pod('n3')
    await until([urls[2]!], ([status]) => status!.keys === 1)
    await firstValueFrom(
      interval(20).pipe(
        exhaustMap(() => fetch(`${urls[2]!}/readyz`)),
        filter(({ ok }) => ok),
      ),
    )
    expect(await (await fetch(`${urls[2]!}/v1/members`)).json()).toMatchObject({ members: ids.map((id) => ({ id, votes: true })) })
    await anyOf([n1, n2], /n3 caught up: 3 replicas vote/)
    await until(urls, (all) => all.every(({ keys }) => keys === 1))
  },
  120_000,
)

const program = `
  import { openStore } from 'rxraft/node'
  import { slice } from 'rxraft/store'
  import { z } from 'zod'
  const counter = slice({ name: 'counter', initial: 0, reducers: (reducer) => ({ added: reducer(z.number(), (sum, n) => sum + n) }) })
  const [id, peers, data] = process.argv.slice(1)
  const store = await openStore({ id, peers, data, slices: { counter } })
  process.once('SIGTERM', () => store.close())
  await store.dispatch(counter.added(1)).result()
  store.state$.subscribe(({ counter }) => console.log('count', counter))`

it.concurrent(
  'verify, incident, repair and recover work on the directories of openStore',
  async () => {
    const cwd = fs.mkdtempSync(join(scratch, 'store-'))
    const say = (...args: string[]) => run(args, { cwd })
    const peers = ids.map((id, i) => `${id}=127.0.0.1:${bases[2]! + 101 + i}`).join()
    const open = (id: string, data = id) =>
      new Running(spawn(process.execPath, ['--input-type=module', '-e', program, id, peers, join(cwd, data)]))
    const [n1, n2, n3] = [open('n1'), open('n2'), open('n3')]
    await Promise.all([n1, n2, n3].map((one) => one.says(/count 3/)))
    await Promise.all([n1, n3].map((one) => one.kill('SIGTERM')))
    expect((await say('recover', 'n1', 'new')).stderr).toContain('n2 still answers')
    await n2.kill('SIGTERM')

    const { founding } = JSON.parse(fs.readFileSync(join(cwd, 'n1/cluster.json'), 'utf8')) as { founding: { clusterId: string } }
    expect(await say('verify', 'n1')).toMatchObject({ code: 0, stdout: expect.stringContaining(`n1 of ${founding.clusterId}`) })
    expect(await say('incident', '--check', ...ids)).toMatchObject({
      code: 0,
      stdout: expect.stringContaining('No property of Raft is broken'),
    })
    fs.writeFileSync(join(cwd, 'n2/cluster.json'), '{')
    expect(await say('verify', 'n2')).toMatchObject({ code: 1, stderr: expect.stringContaining('cluster.json is damaged') })
    const [repaired, recovered] = [await say('repair', 'n2'), await say('recover', 'n1', 'new')]
    expect([repaired.code, recovered.code]).toEqual([0, 0])
    expect(repaired.stdout + recovered.stdout).not.toMatch(/rxraft (serve|init|member)/)

    const again = [open('n1', 'new'), open('n2'), open('n3', 'empty')]
    await Promise.all(again.map((one) => one.says(/count 6/)))
    await expect(again[0]!.says(/3 replicas vote/)).resolves.toBeDefined()
  },
  120_000,
)
