import { either } from 'fp-ts'
import { unknownAction } from '../client/actions.js'
import { changeMembers, listMembers } from '../client/members.js'
import type { Command, CommandCall } from '../command.js'
import { asMember, peerNotation, readPeer } from '../config/peer.js'
import { NodeId } from '../../src/raft/ids.js'
import type { Membership, MovedServer } from '../../streams/server/contract/membershipRequest.js'
import { type CliOutcome, usage } from '../outcome.js'

const actions = ['list', 'add', 'promote', 'demote', 'remove', 'readmit', 'move'] as const
type Action = (typeof actions)[number]

/** What differs between key/value servers and replicas. */
interface Kind {
  readonly notation: string
  /** Reads a server with its addresses. Left: what is wrong with it. */
  readonly read: (text: string) => either.Either<string, MovedServer>
  readonly list: Command
  readonly change: (call: CommandCall, change: Membership) => Promise<CliOutcome>
}

/** `rxraft member list`, and changes of the members (§6). */
export const memberCommand =
  (kind: Kind): Command =>
  async (call) => {
    const [action = '', ...servers] = call.args
    if (!isAction(action)) return unknownAction('member', action, actions)
    if (action !== 'add' && action !== 'readmit' && call.options['learner'] === true)
      return usage('Usage', '--learner goes with add and readmit')
    if (action === 'list' && call.options['force'] === true) return usage('Usage', '--force goes with changes')
    if (action === 'list') return servers.length === 0 ? kind.list(call) : usage('Usage', 'member list takes no server')
    const change = changeOf(kind, action, servers, call.options['learner'] === true)
    return either.isLeft(change)
      ? change.left
      : kind.change(call, { ...change.right, ...(call.options['force'] === true && { force: true }) })
  }

export const member = memberCommand({
  notation: peerNotation,
  read: (text) => either.map(asMember)(readPeer(text)),
  list: listMembers,
  change: changeMembers,
})

const isAction = (action: string): action is Action => actions.some((one) => one === action)

const changeOf = (
  kind: Kind,
  action: Exclude<Action, 'list'>,
  servers: ReadonlyArray<string>,
  learner: boolean,
): either.Either<CliOutcome, Membership> => {
  if (action === 'readmit') return readmission(kind, servers, learner)
  if (action !== 'add' && action !== 'move') return naming(action, servers)
  const peers = peersIn(kind, action, servers)
  if (either.isLeft(peers)) return peers
  return either.right(action === 'add' ? { add: peers.right.map((one) => ({ ...one, learner })) } : { move: peers.right })
}

const peersIn = (
  kind: Kind,
  action: 'add' | 'move',
  servers: ReadonlyArray<string>,
): either.Either<CliOutcome, ReadonlyArray<MovedServer>> => {
  const wrong = (why: string): CliOutcome => usage('Usage', `member ${action} takes servers as ${kind.notation}${why}`)
  const read = (text: string): either.Either<CliOutcome, MovedServer> =>
    either.mapLeft((why: string) => wrong(`, not ${JSON.stringify(text)}: ${why}`))(kind.read(text))
  return servers.length === 0 ? either.left(wrong('')) : either.traverseArray(read)(servers)
}

/** The name stays, and the data directory is a new one: the leader learns which from the first answer. */
const readmission = (kind: Kind, servers: ReadonlyArray<string>, learner: boolean): either.Either<CliOutcome, Membership> => {
  const [server = '', ...others] = servers
  const moved = either.getOrElseW(() => null)(kind.read(server))
  if (others.length > 0 || (moved === null && !NodeId.is(server)))
    return either.left(usage('Usage', `member readmit takes one server: its name, or ${kind.notation} if it has moved`))
  return either.right(
    moved === null ? { remove: [server], add: [{ id: server, learner }] } : { remove: [moved.id], add: [{ ...moved, learner }] },
  )
}

const naming = (action: 'promote' | 'demote' | 'remove', servers: ReadonlyArray<string>): either.Either<CliOutcome, Membership> => {
  const unfit = servers.find((name) => !NodeId.is(name))
  if (unfit !== undefined) return either.left(usage('Usage', `member ${action} takes names, not ${JSON.stringify(unfit)}`))
  return servers.length === 0
    ? either.left(usage('Usage', `say which servers to ${action}: rxraft member ${action} n4`))
    : either.right({ [action]: servers })
}
