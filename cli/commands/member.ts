import { either } from 'fp-ts'
import { changeMembers, listMembers } from '../client/members.js'
import type { Command } from '../command.js'
import { asMember, type Peer, peer, peerNotation, readPeer } from '../config/peer.js'
import { NodeId } from '../../src/raft/ids.js'
import type { Membership } from '../../streams/raft/server/membershipRequest.js'
import { type Outcome, usage } from '../outcome.js'

const actions = ['list', 'add', 'promote', 'demote', 'remove', 'readmit', 'move'] as const
type Action = (typeof actions)[number]

/** `rxraft member list`, and changes of the members (§6). */
export const member: Command = async (call) => {
  const [action = '', ...servers] = call.args
  if (!isAction(action)) return usage('Usage', `there is no member ${action}: say one of ${actions.join(', ')}`)
  if (action !== 'add' && action !== 'readmit' && call.options['learner'] === true)
    return usage('Usage', '--learner goes with add and readmit')
  if (action === 'list' && call.options['force'] === true) return usage('Usage', '--force goes with changes')
  if (action === 'list') return servers.length === 0 ? listMembers(call) : usage('Usage', 'member list takes no server')
  const change = changeOf(action, servers, call.options['learner'] === true)
  return either.isLeft(change)
    ? change.left
    : changeMembers(call, { ...change.right, ...(call.options['force'] === true && { force: true }) })
}

const isAction = (action: string): action is Action => actions.some((one) => one === action)

const changeOf = (
  action: Exclude<Action, 'list'>,
  servers: ReadonlyArray<string>,
  learner: boolean,
): either.Either<Outcome, Membership> => {
  if (action === 'readmit') return readmission(servers, learner)
  if (action !== 'add' && action !== 'move') return naming(action, servers)
  const peers = peersIn(action, servers)
  if (either.isLeft(peers)) return peers
  return either.right(action === 'add' ? { add: peers.right.map((one) => newcomer(one, learner)) } : { move: peers.right.map(asMember) })
}

const peersIn = (action: 'add' | 'move', servers: ReadonlyArray<string>): either.Either<Outcome, ReadonlyArray<Peer>> => {
  const wrong = (why: string): Outcome => usage('Usage', `member ${action} takes servers as ${peerNotation}${why}`)
  const read = (text: string): either.Either<Outcome, Peer> =>
    either.mapLeft((why: string) => wrong(`, not ${JSON.stringify(text)}: ${why}`))(readPeer(text))
  return servers.length === 0 ? either.left(wrong('')) : either.traverseArray(read)(servers)
}

const newcomer = (one: Peer, learner: boolean) => ({ ...asMember(one), learner })

/** The name stays, and the data directory is a new one: the leader learns which from the first answer. */
const readmission = (servers: ReadonlyArray<string>, learner: boolean): either.Either<Outcome, Membership> => {
  const [server = '', ...others] = servers
  const moved = peer(server)
  if (others.length > 0 || (moved === null && !NodeId.is(server)))
    return either.left(usage('Usage', `member readmit takes one server: its name, or ${peerNotation} if it has moved`))
  return either.right(
    moved === null ? { remove: [server], add: [{ id: server, learner }] } : { remove: [moved.id], add: [newcomer(moved, learner)] },
  )
}

const naming = (action: 'promote' | 'demote' | 'remove', servers: ReadonlyArray<string>): either.Either<Outcome, Membership> => {
  const unfit = servers.find((name) => !NodeId.is(name))
  if (unfit !== undefined) return either.left(usage('Usage', `member ${action} takes names, not ${JSON.stringify(unfit)}`))
  return servers.length === 0
    ? either.left(usage('Usage', `say which servers to ${action}: rxraft member ${action} n4`))
    : either.right({ [action]: servers })
}
