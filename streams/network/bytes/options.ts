import type { ObservableInput, SchedulerLike } from 'rxjs'
import { flag, fn, must, optional, scheduler, whole } from '../../../src/options/checks.js'
import { checked } from '../../../src/options/given.js'
import { InvalidOption } from '../../../src/options/invalidOption.js'
import { canHaveMembers } from '../../../src/options/kind.js'
import type { NodeId } from '../../../src/raft/ids.js'
import { clockOf, defaultClock } from '../../base/time/defaultClock.js'
import { type Secret, type Secrets, secretsIn } from '../../base/tls/secret.js'
import { name } from '../../storage/disk/bootstrap.js'

/** The options of `networkOver`. */
export interface NetworkOverOptions {
  /** This server. */
  readonly id: string
  /**
   * Sends bytes to the server `to`. They may be lost, delayed, doubled or reordered. If it returns a promise or an
   * Observable, the next call for that server waits for it, and carries the messages that have come meanwhile. If it
   * fails, or takes longer than three to ten seconds by the length of the bytes, those bytes count as lost. The
   * function may keep the bytes. If it returns a promise, choose a `maxBytes` that holds many messages.
   */
  readonly send: (to: string, bytes: Uint8Array) => unknown
  /**
   * The bytes that arrive, each value as one `send` gave it. Those for other servers are ignored. The server subscribes
   * once, and stops if the stream ends.
   */
  readonly arrived$: ObservableInput<Uint8Array>
  /**
   * The most bytes that one `send` carries, at least 512. A longer message travels in fragments. Up to about 270 bytes
   * of each fragment are its header and its seal.
   */
  readonly maxBytes: number
  /**
   * A random string of at least 32 characters, which all servers share. It encrypts and authenticates each fragment. Of
   * several secrets, the server seals with the first, and accepts all. So you can rotate the secret, if you finish each
   * step on all servers before the next one. Default: none, which needs `insecure`.
   */
  readonly secret?: Secret | undefined
  /**
   * True allows a network without `secret`. Everyone who reaches it can then read all data, and act as a server.
   * Default false.
   */
  readonly insecure?: boolean | undefined
  /**
   * The name of the cluster. Servers with another name are ignored in silence, so two clusters can share a channel.
   * Default: the replica's cluster, or `rxraft`.
   */
  readonly cluster?: string | undefined
  /**
   * The longest message, before it is split. A longer one stops its sender with `NetworkFailed`. So keep it above
   * `maxCommandBytes`, `maxBytesPerMessage` and `maxSnapshotChunkBytes` on all servers. `openRaft` and `openStore`
   * check that at their start. Default 16 MiB.
   */
  readonly maxMessageBytes?: number | undefined
  /** The clock for its timers, for tests in virtual time. Default: real time. */
  readonly scheduler?: SchedulerLike | undefined
}

export interface ByteSettings extends Pick<NetworkOverOptions, 'send' | 'arrived$' | 'maxBytes' | 'cluster'> {
  readonly id: NodeId
  /** Empty for an insecure network. */
  readonly secrets: Secrets
  readonly maxMessageBytes: number
  readonly scheduler: SchedulerLike
}

/** The same, once the cluster is known. */
export interface EndpointSettings extends ByteSettings {
  readonly cluster: string
}

/** The header of a fragment takes up to 250 bytes, and its seal 16. */
const leastBytes = 512

const isStream = (value: unknown): boolean => canHaveMembers(value) && ('subscribe' in value || Symbol.asyncIterator in value)

/** Fills in the defaults and checks the options. Throws `InvalidOption`. */
export const byteSettings = (options: NetworkOverOptions): ByteSettings => {
  const checks = {
    id: name,
    send: fn,
    arrived$: must('an Observable or an async iterable', isStream),
    maxBytes: whole(leastBytes),
    secret: optional(secretsIn),
    insecure: flag,
    cluster: optional(name),
    maxMessageBytes: whole(1 << 16, 1 << 30),
    scheduler,
  }
  const { secret, insecure, ...given } = checked(options, { insecure: false, maxMessageBytes: 16 << 20, scheduler: defaultClock }, checks)
  if (secret === undefined && !insecure)
    throw new InvalidOption(
      'secret',
      'is not set, so everyone who reaches this network could read all data and act as a server. Give all servers the same secret ' +
        '(`openssl rand -hex 32`). In a network that only they can reach, you can give `insecure: true`',
    )
  const secrets = secret === undefined ? [] : secretsIn('secret', secret)
  return { ...given, id: given.id as NodeId, secrets, scheduler: clockOf(given.scheduler) }
}
