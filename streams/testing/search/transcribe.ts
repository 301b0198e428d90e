import type { InvariantViolation } from '../../../src/raft/error.js'
import type { NodeId } from '../../../src/raft/ids.js'
import type { Message } from '../../../src/raft/messages.js'
import { ClusterByHand } from '../cluster.js'
import { commands } from '../transcriptCommands.js'
import { channelOf, keyOfMessage, rankOfSeq, renamedMessage, type Renaming, withSeq } from './messages.js'
import { canonical, afterLastRestart, keyOfHost, renamedHost } from './host.js'
import type { StateNumbers } from './canonical.js'
import { type ExploreOptions, isViolation, type Move, Successors } from './successors.js'

/**
 * Plays a path that the search took on a whole cluster by hand (cluster.ts), and writes it as a transcript
 * (transcript.ts). The cluster knows neither canonical states nor other names. So if it breaks the same invariant, the
 * violation is real. If it cannot go the same way, an `Error` says where.
 */
export const transcribe = (options: ExploreOptions, way: ReadonlyArray<number>, violation: InvariantViolation): string => {
  const { bounds, settings, step } = options
  const successors = new Successors(options)
  const writer = new TranscriptWriter(successors, new ClusterByHand({ size: bounds.servers, settings, step }), options)
  let state = successors.initial()
  try {
    for (const number of way) {
      const { move, next } = nthFrom(successors, state, number)
      writer.play(move)
      if (next === null) continue
      state = next
      writer.compare(next)
    }
  } catch (error) {
    if (!isViolation(error)) throw error
    return writer.textOf(error)
  }
  return writer.textOf(violation)
}

/** Finds the n-th move from a state, and the state it leads to: null if it breaks an invariant. */
const nthFrom = (successors: Successors, state: StateNumbers, n: number): { readonly move: Move; readonly next: StateNumbers | null } => {
  let count = 0
  let found: { readonly move: Move; readonly next: StateNumbers } | null = null
  try {
    successors.from(state, 0, () => {
      if (count++ === n) found = { move: { ...successors.move }, next: successors.next.slice() }
    })
  } catch (error) {
    if (!isViolation(error)) throw error
  }
  return found ?? { move: { ...successors.move, lost: [], permutation: 0 }, next: null }
}

class TranscriptWriter {
  private readonly blocks: string[]
  /** The server that has the i-th name in the search. */
  private names: ReadonlyArray<NodeId>

  constructor(
    private readonly successors: Successors,
    private readonly cluster: ClusterByHand,
    private readonly options: ExploreOptions,
  ) {
    this.names = successors.ids
    this.blocks = [`cluster ${successors.ids.length}`]
  }

  play({ kind, server, argument, lost, permutation }: Move): void {
    const id = this.names[server]!
    switch (kind) {
      case 'timeout':
      case 'heartbeat':
      case 'flush':
        this.write(kind, id)
        break
      case 'propose':
        this.write('propose', id, `${argument}`)
        break
      case 'change':
        this.write('change', id, 'remove', this.names[argument]!, 'force')
        break
      case 'persist':
        this.write('persist', id, `#${this.cluster.server(id).writeProgress.acknowledged + argument}`)
        break
      case 'crash': {
        const { unsynced } = this.cluster.at(id)
        this.block(
          `# Of the ${unsynced.length} records that were not acknowledged the first ${argument} are on its disk.\ncrash ${id}`,
          () => {
            this.cluster.crash(id, argument)
            return []
          },
        )
        this.write('restart', id)
        break
      }
      case 'duplicate':
        this.write('duplicate', ...this.find(argument))
        this.write('deliver', ...this.find(argument))
        break
      case 'deliver':
        this.write('deliver', ...this.find(argument))
        break
    }
    if (this.cluster.at(id).applying.length > 0) this.write('apply', id)
    if (this.cluster.at(id).flushDue && !this.options.longTurns) this.write('flush', id)
    for (const message of lost) this.write('drop', ...this.find(message))
    const to = this.successors.tables.permutations[permutation]!
    const { names } = this
    this.names = names.map((_, i) => names[to.indexOf(i)]!)
  }

  /** Throws if the cluster differs from the state of the search in more than names. */
  compare(state: StateNumbers): void {
    const { crashes } = this.successors.outlookOf(state)
    this.names.forEach((id, i) => {
      const { server, disk, unsynced, waiting, flushDue } = this.cluster.at(id)
      const sends = waiting.flatMap((it) => (it._tag === 'Send' ? [{ ...it, message: this.known(it.message) }] : []))
      const host = canonical({ server: server!, disk, unsynced, waiting: sends, flushDue }, this.options.silences)
      const expected = renamedHost(this.successors.tables.hosts.at(state[i]!), this.renaming)
      const key = keyOfHost(crashes ? host : afterLastRestart(host))
      if (key !== keyOfHost(expected))
        throw new Error(`the search has ${keyOfHost(expected)}, but it is ${key}\n${this.blocks.join('\n\n')}`)
    })
  }

  textOf(violation: InvariantViolation): string {
    return [...this.blocks, violation.message].join('\n\n')
  }

  private write(name: string, ...words: ReadonlyArray<string>): void {
    this.block([name, ...words].join(' '), () => commands[name]!(this.cluster, words))
  }

  private block(text: string, play: () => ReadonlyArray<string>): void {
    const position = this.blocks.push(text) - 1
    const output = play()
    if (output.length > 0) this.blocks[position] = [text, '----', ...output].join('\n')
  }

  /** Names the message of the search in the cluster: `n1 → n2 #2`. */
  private find(number: number): ReadonlyArray<string> {
    const { tables } = this.successors
    const message = renamedMessage(tables.messages.at(number), this.renaming)
    const key = keyOfMessage(message)
    // For some messages, the sender does not matter.
    for (const from of this.cluster.ids) {
      const nth = this.cluster.between(from, message.to).findIndex((it) => keyOfMessage(this.known(it)) === key)
      if (nth >= 0) return [from, '→', message.to, `#${nth + 1}`]
    }
    throw new Error(`the search has a message in flight that the cluster has not: ${key}\n${this.blocks.join('\n\n')}`)
  }

  private readonly renaming: Renaming = (id) => this.names[this.successors.ids.indexOf(id)]!

  /** The message with its number in the search. */
  private known(message: Message): Message {
    const channel = channelOf(message)
    const leader = channel === null ? null : this.cluster.at(channel.leader).server
    return withSeq(message, rankOfSeq(message, leader))
  }
}
