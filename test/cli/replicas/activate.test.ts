import { afterAll, expect, it } from '@jest/globals'
import { firstValueFrom, lastValueFrom } from 'rxjs'
import { openStore } from '../../../streams/node.js'
import { freePorts } from '../../e2e/processes.js'
import { box, peersAt, Site, start, until } from './site.js'

const site = new Site()
afterAll(() => site.close())

it('rxraft activate brings a version into force, and status names what holds it up', async () => {
  const peers = peersAt(await freePorts(1))
  const rxraft = (line: string) => start({ RXRAFT_REPLICAS: peers }, line).ended
  const options = { ...site.optionsOf('n1'), peers, slices: { box } }
  const former = await site.open('n1', options)
  await former.dispatch(box.noted(1)).result()
  expect(await rxraft('activate 2')).toMatchObject({ code: 1, reason: 'NotActivated', stage: 'NotDeployed' })
  await lastValueFrom(former.close())

  let isMended = false
  const migrate = <S>(state: S): S => {
    if (!isMended) throw new Error('no such seat')
    return state
  }
  const store = await openStore({ ...options, version: 2, migrations: { 2: migrate }, activation: 'manual' })
  site.opened.push(store)
  await until(() => store.activation()?._tag === 'Ready')
  expect(await rxraft('status')).toMatchObject({ servers: [{ version: 1 }], out: expect.stringContaining('is manual') })
  expect(await rxraft('activate 2')).toMatchObject({ code: 1, stage: 'Failed', message: expect.stringContaining('no such seat') })
  expect((await rxraft('status')).out).toContain('no such seat')

  isMended = true
  const following = start({ RXRAFT_REPLICAS: peers }, 'follow --limit 1')
  await following.following()
  expect(await rxraft('activate 2')).toMatchObject({ code: 0, out: expect.stringMatching(/being tried.*version 2 is active\n$/s) })
  const noted = firstValueFrom(store.patches$)
  expect(await rxraft('dispatch box/noted 2')).toMatchObject({ code: 0 })
  expect((await noted).command).toEqual({ ...box.noted(2), version: 2, origin: 'operator' })
  expect((await following.ended).out).toMatch(/^\d+\tReplaced\t.*\n\d+\tReduced\t/)
  expect(await rxraft('status')).toMatchObject({ servers: [{ version: 2, activation: null }] })
  expect(await rxraft('activate 1')).toMatchObject({ code: 1, message: expect.stringContaining('never goes back') })
}, 60_000)
