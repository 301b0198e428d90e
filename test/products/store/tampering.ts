import { from, map } from 'rxjs'
import type { Network } from '../../../streams/network/network.js'
import { utf8 } from '../../../streams/wire/codec.js'

/** A network that changes the text of the entries that its server receives. Reducers cannot part replicas. */
export const tampering = (network: Network, change: (text: string) => string): Network => {
  const changed = <E extends { command: Uint8Array }>(entry: E): E => {
    const command = utf8.encode(change(utf8.decode(entry.command)))
    return { ...entry, command, size: command.length }
  }
  const tampered: Network = (message$, user) =>
    from(network(message$, user)).pipe(
      map((event) =>
        event._tag === 'Received' && event.message._tag === 'AppendEntries'
          ? { ...event, message: { ...event.message, entries: event.message.entries.map(changed) } }
          : event,
      ),
    )
  return Object.assign(tampered, network)
}
