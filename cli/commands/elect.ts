import { either } from 'fp-ts'
import { takeUntil } from 'rxjs'
import { iterate } from '../../streams/base/rx/iterable.js'
import type { Client, KvItem } from '../../streams/kv.js'
import { holding, whileHeld } from '../client/whileHeld.js'
import { itemDetails, keyLine, valueOf, wholeOption } from '../client/values.js'
import { withClient } from '../client/withClient.js'
import type { Command, CommandCall } from '../command.js'
import { done, type CliOutcome, usage } from '../outcome.js'
import { print } from '../print.js'

/** `rxraft elect NAME VALUE` and `rxraft elect NAME --listen`. */
export const elect: Command = async (call) => {
  const {
    args: [name = '', argument],
    options,
    settings,
    io,
  } = call
  const ttlMs = wholeOption(call, 'ttlMs', 10_000, { min: 1 })
  const limit = wholeOption(call, 'limit', Infinity, { min: 1 })
  if (either.isLeft(ttlMs)) return ttlMs.left
  if (either.isLeft(limit)) return limit.left
  if (options['listen'] === true)
    return argument === undefined && options['ttlMs'] === undefined
      ? withClient(settings, (client) => listen(client, name, limit.right, call))
      : usage('Usage', '--listen only looks on: leave out the value and --ttl-ms')
  if (options['limit'] !== undefined) return usage('Usage', '--limit goes with --listen')
  if (argument === undefined) return usage('Usage', 'say a value that tells who stands for election, or --listen to see who is elected')
  const value = await valueOf(argument, io)
  if (either.isLeft(value)) return value.left
  return withClient(settings, (client) => {
    const held$ = client.campaign(name, value.right, { ttlMs: ttlMs.right })
    return whileHeld({ client, what: 'election', held$, interrupt$: io.interrupt$ }, holding(call))
  })
}

const listen = async (client: Client, name: string, limit: number, { io, json }: CommandCall): Promise<CliOutcome> => {
  let changes = 0
  for await (const leader of iterate(client.leaderOf(name).pipe(takeUntil(io.interrupt$)))) {
    await print(io.stdout, json ? jsonOf(leader) : lineOf(leader))
    if (++changes >= limit) break
  }
  return done({ changes })
}

const jsonOf = (leader: KvItem | null): string =>
  `${JSON.stringify(leader === null ? { type: 'None' } : { type: 'Leader', token: leader.createRevision, ...itemDetails(leader) })}\n`

const lineOf = (leader: KvItem | null): string => (leader === null ? 'none\n' : keyLine(leader))
