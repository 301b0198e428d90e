import { afterAll, describe, expect, it } from '@jest/globals'
import { existsSync, readFileSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { lastValueFrom } from 'rxjs'
import { type LocalPort, localPortFile } from '../../../streams/replica/admin/localPort.js'
import { box, Site, start } from './site.js'

const site = new Site()
afterAll(() => site.close())

const opened = async (name: string) => {
  const data = join(site.root, name)
  const store = await site.open('n1', { peers: 'local', data })
  return { store, data, rxraft: (line: string) => start({}, `${line} --data ${data}`).ended }
}

describe("a replica with `peers: 'local'`", () => {
  it('answers the command line that names its directory, until it closes', async () => {
    const { store, data, rxraft } = await opened('shop')
    expect(await rxraft('dispatch box/noted 7')).toMatchObject({ code: 0 })
    expect(await start({ RXRAFT_DATA: data }, 'state box note').ended).toMatchObject({ value: 7 })
    expect(await rxraft('status')).toMatchObject({ code: 0, leader: 'n1', servers: [{ id: 'n1' }] })
    expect(await rxraft(`backup ${join(site.root, 'saved')}`)).toMatchObject({ code: 0 })
    await lastValueFrom(store.close(), { defaultValue: null })
    expect(existsSync(localPortFile(data))).toBe(false)
    expect(await rxraft('state')).toMatchObject({ code: 5, reason: 'NotRunning' })
  })

  it('hides its file from watchers', async () => {
    const { data } = await opened('hidden')
    expect(localPortFile(data)).toBe(join(data, '.command-line.json'))
  })

  it('answers only a user who may read its file', async () => {
    const { data } = await opened('private')
    const { address } = JSON.parse(readFileSync(localPortFile(data), 'utf8')) as LocalPort
    expect(statSync(localPortFile(data)).mode & 0o077).toBe(0)
    expect(await start({}, `state --replicas 127.0.0.1:${address.port}`).ended).toMatchObject({ reason: 'Denied' })
  })
})

it('rxraft state takes digits that a number would round for a text, and repeats a number as it was typed', async () => {
  const { store, rxraft } = await opened('ids')
  const owner = '1187654321098765432'
  await store.dispatch(box.booked([{ id: 'b1', owner, seat: 1 }])).result()
  const search = (value: string) => rxraft(`state box bookings --by owner --is ${value}`)
  expect(await search(owner)).toMatchObject({ count: 1 })
  expect(await search(`[${owner}]`)).toMatchObject({ ok: false, message: expect.stringContaining(`"${owner}"`) })
  expect(await search('1.50')).toMatchObject({ count: 0, err: expect.stringContaining(`'"1.50"'`) })
})

it('a backup names its time and its history, and keeps a file of another history', async () => {
  const file = join(site.root, 'hourly')
  const [lost, empty] = [await opened('lost'), await opened('empty')]
  await lost.store.dispatch(box.noted('precious')).result()
  await lost.rxraft(`backup ${file}`)
  const again = await lost.rxraft(`backup ${file}`)
  expect(again).toMatchObject({ now: expect.closeTo(Date.now(), -6), history: expect.stringMatching(/^rxraft-/), err: '' })
  expect(again.out).toMatch(/Its time is \S+[+-]\d\d:\d\d\. Its history is rxraft-/)
  for (let i = 0; i < 20; i++) await empty.store.dispatch(box.noted(i)).result()
  const kept = /It is now (\S+)\./.exec((await empty.rxraft(`backup ${file}`)).err)?.[1]
  expect(await start({}, `state box note --backup ${kept}`).ended).toMatchObject({ value: 'precious' })
  expect(await start({}, `state box note --backup ${file}`).ended).toMatchObject({ value: 19 })
})
