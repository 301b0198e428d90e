import { afterEach, beforeEach, expect, it } from '@jest/globals'
import { cpSync } from 'node:fs'
import { join } from 'node:path'
import { lastValueFrom } from 'rxjs'
import { freePorts } from '../../e2e/processes.js'
import { box, peersAt, Site, start, until } from './site.js'

let site: Site
let peers: string
beforeEach(async () => {
  site = new Site()
  peers = peersAt(await freePorts(3))
})
afterEach(() => site.close())

type Replica = Awaited<ReturnType<Site['open']>>

const place = (name: string): string => join(site.root, name)
const rxraft = (line: string) => start({ RXRAFT_REPLICAS: peers }, line).ended
const open = (id: string, data = id): Promise<Replica> => site.open(id, { peers, data: place(data) })
const close = (...replicas: ReadonlyArray<Replica>) => Promise.all(replicas.map((one) => lastValueFrom(one.close())))
const ready = (...replicas: ReadonlyArray<Replica>) => until(() => replicas.every((one) => one.health().isReady))

/** Runs the three founders until each has the note. */
const noteAtAll = async (note: string): Promise<readonly [Replica, Replica, Replica]> => {
  const all = await Promise.all([open('n1'), open('n2'), open('n3')])
  await ready(...all)
  await all[0].dispatch(box.noted(note)).result()
  await until(() => all.every((one) => one.getState().box.note === note))
  return all
}

it('the status names a replica that runs from an older copy of its directory', async () => {
  await close(...(await noteAtAll('old')))
  cpSync(place('n3'), place('copy'), { recursive: true })
  const [, , n3] = await noteAtAll('new')
  await close(n3)
  await open('n3', 'copy')
  const isNamed = async () => /^n3 runs from a copy of its data directory, and is refused by n1, n2\./m.test((await rxraft('status')).out)
  while (!(await isNamed()));
  expect(await rxraft('status')).toMatchObject({ servers: [{ copies: ['n3'] }, { copies: ['n3'] }, { copies: [] }] })
}, 60_000)

it('the writes in a directory that was moved aside are read where its cluster does not answer', async () => {
  const [n1, n2, n3] = await noteAtAll('saved')
  await close(n3)
  const recover = () => start({}, `recover ${place('n3')} ${place('apart')}`).ended
  expect(await recover()).toMatchObject({ reason: 'StillRunning', message: expect.stringContaining('cannot reach the cluster') })
  await close(n1, n2)
  expect(await recover()).toMatchObject({ code: 0 })
  const apart = await site.open('n3', { peers: 'local', data: place('apart') })
  expect(await apart.read((state) => state.box.note)).toBe('saved')
}, 60_000)
