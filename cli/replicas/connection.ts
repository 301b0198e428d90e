import { either } from 'fp-ts'
import { once } from 'node:events'
import type { Socket } from 'node:net'
import { decodedFrame, type Frame, framesOf } from '../../streams/replica/admin/frames.js'
import { Welcome } from '../../streams/replica/admin/protocol.js'
import { frameOf, frameType } from '../../streams/network/tcp/frame.js'
import { readClose } from '../../streams/network/tcp/refusal.js'
import { plainSockets } from '../../streams/network/tcp/sockets.js'
import type { ReplicaAddress } from '../config/peer.js'
import { type CliFailure, refused } from '../outcome.js'
import type { Cluster } from './cluster.js'

/** A piece of output has whole rows, and a row may be large. */
const maxFrameBytes = 256 << 20

/** A connection on which a replica waits for a request. */
export interface Connection {
  readonly socket: Socket
  readonly frames: AsyncGenerator<Frame, void>
  readonly welcome: Welcome
}

/** A replica hangs up after a minute without a request. One that crossed that would have an unknown outcome. */
const maxIdleMs = 20_000

/** Keeps the connection of one `Dispatch` for the next. */
export class KeptConnection {
  /** The replica that has taken the last request. */
  replica: ReplicaAddress | null = null
  private idle: { readonly connection: Connection; readonly since: number } | null = null

  /** The connection to this replica, if it is still open. Any other is closed. */
  take(replica: ReplicaAddress): Connection | null {
    const { idle } = this
    this.idle = null
    if (idle === null) return null
    if (replica === this.replica && idle.connection.socket.readable && performance.now() - idle.since < maxIdleMs) return idle.connection
    idle.connection.socket.destroy()
    return null
  }

  keep(replica: ReplicaAddress, connection: Connection): void {
    this.replica = replica
    this.idle = { connection, since: performance.now() }
  }

  has(connection: Connection): boolean {
    return this.idle?.connection === connection
  }

  close(): void {
    this.idle?.connection.socket.destroy()
    this.idle = null
  }
}

/** Calls a replica, and checks who answers. Left: why it takes no request. */
export const connect = async (cluster: Cluster, replica: ReplicaAddress): Promise<either.Either<CliFailure<'Refused'>, Connection>> => {
  const { sockets, timeouts } = cluster
  const socket = sockets.connect(replica.address).on('error', () => undefined)
  const connection = { socket, frames: framesOf(socket, maxFrameBytes) }
  const late = new Error()
  let isConnected = false
  let waitedMs = 0
  let deadline: NodeJS.Timeout | undefined
  // Another replica may say meanwhile that the cluster is busy. The kernel connects at once even then.
  const wait = (): void => {
    const moreMs = waitedMs === 0 || isConnected ? timeouts.welcomeMs() - waitedMs : 0
    if (moreMs <= 0) return void socket.destroy(late)
    waitedMs += moreMs
    deadline = setTimeout(wait, moreMs)
  }
  wait()
  socket.once('connect', () => (isConnected = true))
  const welcome = await greet(cluster, replica, connection).catch((error: unknown) => {
    const { code, message } = error as NodeJS.ErrnoException
    if (!isConnected)
      return refused('Unavailable', `It is not reached (${error === late ? `no answer within ${waitedMs} ms` : (code ?? message)}).`)
    return error === late ? refused('Unavailable', timeouts.noteSilence(waitedMs)) : hungUp(cluster)
  })
  clearTimeout(deadline)
  if ('id' in welcome) {
    timeouts.hear(welcome.slackMs)
    return either.right({ ...connection, welcome })
  }
  socket.destroy()
  return either.left(welcome)
}

const greet = async (
  cluster: Cluster,
  { id }: ReplicaAddress,
  { socket, frames }: Omit<Connection, 'welcome'>,
): Promise<Welcome | CliFailure<'Refused'>> => {
  const { sockets, name } = cluster
  const unproven = (peer: typeof id): CliFailure<'Refused'> | null => {
    const rejection = sockets.rejection(socket, peer)
    return rejection === null ? null : refused('Denied', `It is not trusted, since ${rejection.reason}`)
  }
  await once(socket, sockets.ready)
  const stranger = unproven(id)
  if (stranger !== null) return stranger
  socket.write(frameOf(frameType.admin, new Uint8Array(0)))
  const { value: frame } = await frames.next()
  if (frame?.type === frameType.close) return closed(cluster, frame)
  const welcome = frame === undefined ? null : decodedFrame(Welcome, frame)
  if (welcome === null) return frame?.type === frameType.admin ? otherRelease : hungUp(cluster)
  if (id !== null && welcome.id !== id) return refused('OtherReplica', `It is ${welcome.id}, not ${id}: correct --replicas.`)
  if (name !== undefined && welcome.cluster !== name)
    return refused('OtherReplica', `It belongs to the cluster ${welcome.cluster}, not to ${name}: correct --replicas or --cluster.`)
  return unproven(welcome.id) ?? welcome
}

const otherRelease = refused('NotUnderstood', 'It runs another release of rxraft: use the `rxraft` command of that release.')

const hungUp = ({ sockets }: Cluster): CliFailure<'Refused'> => {
  const cause =
    sockets === plainSockets
      ? 'It needs its secret (RXRAFT_SECRET or --secret-file) or a certificate (--ca, --cert and --key)'
      : 'It has another secret or other certificates, or none'
  return refused('Denied', `${cause}. Or this is not the port in the \`peers\` of a replica.`)
}

const closed = ({ sockets }: Cluster, { payload }: Frame): CliFailure<'Refused'> => {
  const code = readClose(payload)
  if (code === 'limit') return refused('Overloaded', 'It takes no more commands at a time: end one, or try later.')
  if (code === 'timeout') return refused('Unavailable', 'It was too busy to answer: try again.')
  if (code !== 'certificate')
    return refused(
      'NotUnderstood',
      'It does not take this command. If it is `rxraft serve`, name its HTTP port in --endpoints, and skip `rxraft found` unless it has --autopilot. If it runs an older release of rxraft, upgrade it.',
    )
  return sockets === plainSockets
    ? refused('Denied', 'It has neither a secret nor certificates, so it answers only on loopback.')
    : refused('Denied', "It takes only a valid certificate that names a present member: give that of a replica, not a client's.")
}
