import { expect, it } from '@jest/globals'
import { type HungMachineEvent, hungMachineProtocol } from '../../../src/raft/beside/hungMachine.js'
import { tell } from '../../../src/raft/beside/protocol.js'
import { logIndex, type NodeId } from '../../../src/raft/ids.js'
import type { Server } from '../../../src/raft/state/server.js'
import { after, appendEntries, follower, leader, n2, n3, received } from '../servers.js'
import { from, type Happening, play } from './cases.js'

type Happenings = ReadonlyArray<Happening<HungMachineEvent>>

const at = (lastApplied: number, server: Server): Server => ({ ...server, lastApplied: logIndex(lastApplied) })
const leading = at(7, leader())
const following = after(follower({ T: 1 }), received(appendEntries({ term: 1 })))
const checks = (count: number, server = leading): Happenings =>
  Array.from({ length: count }, (_, before) => [{ _tag: 'Checked', before }, server])
const notice = (sender: NodeId, server: Server, T = 1): Happening<HungMachineEvent> => [
  from(sender, { _tag: 'Hung', lastApplied: 7 }, T),
  server,
]
const hung = (to: NodeId) => tell(to, { _tag: 'Hung', lastApplied: 7 })
const condition = (...successors: ReadonlyArray<NodeId>) => ({ _tag: 'SetCondition', condition: { _tag: 'HungStateMachine', successors } })
const warning = { _tag: 'Warn', message: expect.stringContaining('index 8 in 30 seconds') }

it.each<[string, Happenings, ReadonlyArray<object>]>([
  ['two checks are not a hang', checks(2), []],
  ['the third check is a condition', checks(3), [condition()]],
  ['the fifth check adds nothing', checks(5), []],
  ['the sixth check warns, and tells all voters', checks(6), [warning, hung(n2), hung(n3)]],
  ['the seventh check tells them again', checks(7), [hung(n2), hung(n3)]],
  ['a follower only warns', checks(6, at(7, following)), [warning]],
  ['a follower that got further returns the notice', [notice(n2, at(8, following))], [hung(n2)]],
  ['a follower that hangs too does not', [notice(n2, at(7, following))], []],
  ['a follower returns it only to its leader', [notice(n3, at(8, following))], []],
  ['a returned notice names a successor', [...checks(6), notice(n3, leading)], [condition(n3)]],
  ['each successor once', [...checks(6), notice(n3, leading), notice(n2, leading), notice(n3, leading)], [condition(n3, n2)]],
  ['a notice of another term does not', [...checks(6), notice(n3, leading, 2)], []],
  ['a notice after the hang does not', [...checks(6), notice(n3, at(8, leading))], []],
  ['other steps leave the condition', [...checks(3), [{ _tag: 'Moved' }, leading]], []],
  ['an answer ends it', [...checks(3), [{ _tag: 'Moved' }, at(8, leading)]], [{ _tag: 'SetCondition', condition: null }]],
])('%s', (_, happenings, effects) => {
  expect({ effects: play(hungMachineProtocol, happenings)[1] }).toMatchObject({ effects })
})
