import { either } from 'fp-ts'
import { map } from 'rxjs'
import { type Key, key } from '../../../../src/products/service/key.js'
import { answerWithout, commandUnder, keyWithout, kvWithout } from '../../../../src/products/kv/namespace.js'
import { InvalidOption } from '../../../../src/options/invalidOption.js'
import type { WatchEvent } from '../transport.js'
import type { Client } from './client.js'
import { keyIn } from './commands.js'
import type { Core } from './core.js'
import { clientOf, partsOf } from './createClient.js'

/**
 * A client whose keys, prefixes and names all lie under `prefix`: it neither reaches nor shows others. It shares the
 * session and the bounds of `client`, and closing either closes both. Throws `InvalidOption`.
 *
 * @example
 * const app = namespace(client, 'app/')
 * await app.put('color', 'blue') // the key app/color
 */
export const namespace = (client: Client, prefix: string): Client => {
  const parts = partsOf(client)
  if (parts === undefined) throw new InvalidOption('client', 'must be one that createClient has made, not a copy')
  const start = keyIn(prefix)
  if (either.isLeft(start)) throw new InvalidOption('prefix', start.left.message)
  return clientOf(coreUnder(start.right, parts.core), parts.shared)
}

const coreUnder = (prefix: Key, { execute, watch }: Core): Core => {
  const eventWithout = (event: WatchEvent): WatchEvent =>
    event._tag === 'Put' ? { _tag: 'Put', kv: kvWithout(prefix, event.kv) } : { _tag: 'Delete', key: keyWithout(prefix, event.key) }
  return {
    execute: (command, timeoutMs, consistency, signal) =>
      execute(commandUnder(prefix, command), timeoutMs, consistency, signal).pipe(
        map((outcome) => (outcome._tag === 'Done' ? { ...outcome, answer: answerWithout(prefix, outcome.answer) } : outcome)),
      ),
    watch: (inside, fromRevision, cutOffMs) =>
      watch(key(prefix + inside), fromRevision, cutOffMs).pipe(
        map((message) => ({ ...message, events: message.events.map(eventWithout) })),
      ),
  }
}
