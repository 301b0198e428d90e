import type { RaftEvent, RequestId } from '../../../../src/raft/event.js'
import { nodeId, type NodeId } from '../../../../src/raft/ids.js'
import { checkedStep } from '../../../../src/raft/invariants.js'
import type { Message } from '../../../../src/raft/messages.js'
import { noMembers } from '../../../../src/raft/state/configuration.js'
import type { Run } from '../../../../src/raft/state/runs.js'
import { type Recovered, restart } from '../../../../src/raft/state/server.js'
import { newestVersion } from '../../../../src/raft/state/version.js'
import type { Step } from '../../../../src/raft/step.js'
import { ClusterByHand } from '../../../../streams/testing/cluster.js'
import { emptyDisk } from '../../../../streams/testing/disk.js'
import { comeToRest } from '../../../../streams/testing/settle.js'
import { commands } from '../../../../streams/testing/transcriptCommands.js'
import { type Scene, scenes } from './fastReadScenes.js'
import { findings, type Scenario, type Violation } from './scenario.js'

const n1 = nodeId('n1')

/** A run on this disk. The length of its log stands for the number of writes. */
const runOf = (number: number, { log }: Recovered): Run => ({
  number,
  nonce: `${number}`.repeat(32),
  found: log.lastIndex,
  written: log.lastIndex,
  version: newestVersion,
})

/**
 * A server starts from a disk that lacks its latest writes, hears n1, and reads. It runs outside the cluster, whose
 * checks would object to the lost writes themselves.
 */
const readFromDisk = (cluster: ClusterByHand, step: typeof checkedStep, id: NodeId, disk: Recovered): void => {
  let server = restart(id, cluster.server(n1).settings, disk, { firstMessage: 1_000 })
  const deliver = ({ effects }: Step): void => {
    for (const { message } of effects.filter((effect) => effect._tag === 'Send')) {
      if (message.to === id) happens({ _tag: 'Received', message, incarnation: cluster.server(n1).incarnation })
      if (message._tag === 'ReadIndex')
        deliver(cluster.happens(n1, { _tag: 'Received', message, incarnation: server.incarnation, run: runOf(2, disk) }))
    }
  }
  const happens = (event: RaftEvent): void => {
    const stepped = step(server, event, 0)
    server = stepped.server
    deliver(stepped)
  }
  deliver(cluster.happens(n1, { _tag: 'HeartbeatDue', generation: cluster.at(n1).heartbeatTimer }))
  happens({ _tag: 'ReadRequested', request: cluster.nextRequest() })
}

/** Plays a scene. Each confirmed read must include all entries that any server had committed when the read began. */
const play = ([name, { size, script, confirms }]: readonly [string, Scene]): ReadonlyArray<Violation> => {
  const { say, violations } = findings()
  const needed = new Map<RequestId, number>()
  const held: Message[] = []
  const copies = new Map<NodeId, Recovered>()
  let [committed, confirmed] = [0, 0]

  const step: typeof checkedStep = (before, event, at) => {
    if (event._tag === 'ReadRequested') needed.set(event.request, committed)
    const stepped = checkedStep(
      before,
      event._tag === 'Received' ? { run: runOf(1, cluster.at(event.message.from).disk), ...event } : event,
      at,
    )
    committed = Math.max(committed, stepped.server.commitIndex)
    for (const { request, index } of stepped.effects.filter((effect) => effect._tag === 'ReadConfirmed')) {
      confirmed++
      if (index < needed.get(request)!) say('stale read', `${name}: a reader sees ${index} of ${needed.get(request)!} committed entries`)
    }
    return stepped
  }
  const cluster = new ClusterByHand({ size, namedDisks: true, settings: { fastReads: true, tolerateSlowness: true }, step })
  const ownCommands: Readonly<Record<string, (id: NodeId, to: NodeId) => unknown>> = {
    rest: () => comeToRest(cluster),
    hold: (from, to) => held.push(cluster.take(from, to)),
    release: () => held.splice(0).map((message) => cluster.happens(message.to, { _tag: 'Received', message })),
    copy: (id) => copies.set(id, cluster.at(id).disk),
    readFromCopy: (id) => readFromDisk(cluster, step, id, copies.get(id)!),
    readFromEmptyDisk: (id) => readFromDisk(cluster, step, id, emptyDisk(noMembers, size + 1)),
  }
  for (const line of ['elect n1', ...script, 'rest'].flatMap((lines) => lines.split('; '))) {
    const [verb = '', ...words] = line.split(' ')
    const [id = 'n1', , to = 'n1'] = words
    if (verb in ownCommands) ownCommands[verb]!(nodeId(id), nodeId(to))
    else commands[verb]!(cluster, words)
  }
  if (confirmed !== confirms) say('confirmed reads', `${name}: ${confirmed} reads are confirmed instead of ${confirms}`)
  return violations()
}

/** The scenes in which a read without a round, or with overlapping rounds, could be stale. They need no seed. */
export const fastReads: Scenario = {
  name: 'fast reads',
  checks: ['stale read', 'confirmed reads'],
  run: () => Object.entries(scenes).flatMap(play),
}
