import { expect, it } from '@jest/globals'
import { contactsOf } from '../../../src/raft/autopilot/contacts.js'
import { defaultHealing } from '../../../src/raft/autopilot/healing.js'
import { after, leader } from '../servers.js'

it('takes no member for silent during a pause of the leader', () => {
  const isSilent = (lagMs: number, now: number): boolean =>
    contactsOf([], after(leader({ of: 5 }), { _tag: 'LagChanged', lagMs }), now)[0]!.silentMs >= defaultHealing.demoteAfterMs
  expect([isSilent(0, 6_000), isSilent(5_000, 6_000), isSilent(5_000, 60_000)]).toEqual([true, false, false])
  expect([isSilent(500, 10_999), isSilent(500, 11_000)]).toEqual([false, true])
})
