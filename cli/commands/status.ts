import { either } from 'fp-ts'
import { afresh } from '../client/afresh.js'
import { connecting } from '../client/connecting.js'
import { shardsStatus, type ShardsStatus, shardsTables, withoutLeaders } from '../client/groupStatus.js'
import { ask, type Asked, statusTable, withoutLeader } from '../client/status.js'
import { endpointsOf } from '../client/withClient.js'
import type { Command } from '../command.js'
import { type Details, done, type Json, type CliOutcome, refused } from '../outcome.js'
import { print } from '../print.js'

/** The refusals that depend on who asks. */
const denials: ReadonlySet<string> = new Set(['Unauthenticated', 'Forbidden', 'NoCertificate'])

/** `rxraft status`. */
export const status: Command = async ({ settings, json, io }) => {
  const { timeoutMs = 2_000 } = settings
  const { asked, sharded } = await connecting(settings, async (connector) => {
    const askAt = (endpoint: string): Promise<Asked> => ask(connector, endpoint, timeoutMs)
    const all = await afresh(
      () => Promise.all(endpointsOf(settings).map(askAt)),
      ({ answer }) => either.isRight(answer),
      ({ endpoint }) => askAt(endpoint),
    )
    return { asked: all, sharded: await shardsStatus(connector, all, timeoutMs) }
  })
  if (sharded !== null) {
    const outcome = outcomeOf(asked, sharded)
    if (outcome._tag !== 'Done' && !json) await print(io.stdout, shardsTables(asked, sharded))
    return outcome
  }
  const leaders = asked.flatMap(({ answer }) =>
    either.isRight(answer) && answer.right.status.leader !== null ? [answer.right.status] : [],
  )
  // Servers that were cut off may name an old leader.
  const leader = leaders.sort((a, b) => b.term - a.term)[0]?.leader ?? null
  const details: Details = { leader, servers: asked.map(detailsOf) }
  if (leader !== null) return done(details, statusTable(asked))
  if (!json) await print(io.stdout, statusTable(asked))
  const denied = asked.flatMap(({ answer }) => (either.isLeft(answer) && denials.has(answer.left.tag) ? [answer.left] : []))[0]
  if (denied !== undefined) return refused(denied.tag, denied.message, details)
  return asked.every(({ answer }) => either.isLeft(answer))
    ? refused(
        'Unavailable',
        'No server answers. Are they running? `rxraft start` starts three; --endpoints says where others are.',
        details,
      )
    : refused('NoLeader', withoutLeader(asked), details)
}

/** `leader` is that of group 0. */
const outcomeOf = (asked: ReadonlyArray<Asked>, sharded: ShardsStatus): CliOutcome => {
  const { groups, mapLeader, failures } = sharded
  const details: Details = {
    leader: groups[0]!.leader,
    mapLeader,
    groups: groups.map((one) => ({ ...one })),
    servers: asked.map(detailsOf),
  }
  const unserved = withoutLeaders(sharded)
  if (unserved !== null) return refused('NoLeader', unserved, details)
  return failures.length > 0 ? refused('ReplicaStopped', failures[0]!, details) : done(details, shardsTables(asked, sharded))
}

const detailsOf = ({ endpoint, answer }: Asked): Details =>
  either.isLeft(answer) ? { endpoint, error: answer.left.message } : { endpoint, ...(answer.right.body as Readonly<Record<string, Json>>) }
