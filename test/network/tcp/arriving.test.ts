import { afterEach, expect, it } from '@jest/globals'
import { of } from 'rxjs'
import { ignoreStalls } from '../../stalls.js'
import { propose, appendEntries, entry } from '../../raft/servers.js'
import { closeAll, connected, named, nowhere, start } from './cluster.js'

ignoreStalls()
afterEach(closeAll)

const run = { number: 1, nonce: 'b'.repeat(32), found: 3, written: 5, version: 9 }
const user = { incarnation: null, configuration$: of(named({ n1: 'a', n2: 'a' })), run: () => run }

it.each([
  ['a long message', appendEntries({ entries: [entry(1, 'x'.repeat(300_000))] }), true],
  ['a short message', propose({}), false],
])('TCP gives a sign of life only before a long message: %s', async (_, message, hasSign) => {
  const peers = { n2: nowhere }
  const n1 = await start('n1', peers, {}, user)
  const n2 = await start('n2', { n1: n1.address }, {}, user)
  peers.n2 = n2.address
  await Promise.all([n1, n2].map(connected))
  n2.send(message)
  await n1.event('Received')
  expect(n1.events.some((event) => event._tag === 'RunHeard' && event.isArriving === true && event.heard.id === 'n2')).toBe(hasSign)
})
