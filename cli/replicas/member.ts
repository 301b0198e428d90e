import { either } from 'fp-ts'
import { writtenPeer } from '../../streams/replica/notation.js'
import { decoded, Members, Stage, stageText } from '../client/memberLines.js'
import { changeMs, committed, listed, listMs } from '../client/members.js'
import { memberCommand } from '../commands/member.js'
import { peerAddressOf } from '../config/peer.js'
import { print } from '../print.js'
import { ask, notUnderstood } from './ask.js'
import { withCluster } from './cluster.js'

/** `rxraft member --replicas`. */
export const member = memberCommand({
  notation: 'NAME=HOST:PORT',
  read: (text) => {
    const peer = writtenPeer(text)
    if (either.isLeft(peer)) return peer
    // A name alone would pass for a host.
    return /[=:]/.test(text)
      ? either.right({ id: peer.right.id, peerAddress: peerAddressOf(peer.right) })
      : either.left('it has no address')
  },
  list: (call) =>
    withCluster(call, (cluster) => ask(cluster, { request: { _tag: 'Members' }, timeoutMs: listMs, result: Members, onResult: listed })),
  change: (call, change) =>
    withCluster(call, (cluster) =>
      ask(cluster, {
        request: { _tag: 'ChangeMembers', change: { ...change } },
        timeoutMs: changeMs,
        onOutput: async (line) => {
          const stage = decoded(Stage, line.toString())
          if (stage !== null) await print(call.json ? call.io.stderr : call.io.stdout, `${stageText(stage)}\n`)
          return null
        },
        result: Stage,
        onResult: (stage) => (stage.stage === 'Committed' ? committed(stage) : notUnderstood),
      }),
    ),
})
