import { either } from 'fp-ts'
import * as t from 'io-ts'
import type { NodeId } from '../../../src/raft/ids.js'
import type { Rejected } from '../network.js'
import { frameOf, frameType } from './frame.js'

/*
 * How a refused connection ends. The last frame holds a code and none of the sender's values. The refused server turns
 * the code into advice for its operator. The refusing server has the details in its own `Rejected`.
 */

const codes = {
  certificate: null,
  token: null,
  version: null,
  cluster: null,
  name: null,
  constants: null,
  incarnation: null,
  copy: null,
  timeout: null,
  frame: null,
  message: null,
  limit: null,
} as const

const RefusalCode = t.keyof(codes, 'RefusalCode')
/**
 * The reason of a refusal: the greeting (`certificate` to `copy`; only WebSockets have a token), a late greeting, a
 * frame, a message, or a bound.
 */
export type RefusalCode = t.TypeOf<typeof RefusalCode>

/** Why a server refuses another. The other end gets only `code`; `reason` is for the operator here. */
export interface HandshakeRejection {
  readonly code: RefusalCode
  readonly reason: string
}

const Close = t.readonly(t.type({ code: RefusalCode }), 'Close')

export const closeFrame = (code: RefusalCode): Uint8Array => frameOf(frameType.close, Buffer.from(JSON.stringify({ code })))

/** The code in a close frame; null if this version does not know it. */
export const readClose = (payload: Uint8Array): RefusalCode | null => {
  const json = either.tryCatch(
    () => JSON.parse(Buffer.from(payload.buffer, payload.byteOffset, payload.length).toString()) as unknown,
    () => null,
  )
  const close = either.chainW((value: unknown) => Close.decode(value))(json)
  return either.isRight(close) ? close.right.code : null
}

/** The kind of a rejection with this code. */
export const kindOf = (code: RefusalCode): Rejected['kind'] =>
  code === 'frame' || code === 'message' || code === 'copy' || code === 'limit' ? code : 'handshake'

/** The server `peer` has refused `id`, and this is what to do about it. */
export const refusalBy = (peer: NodeId, code: RefusalCode | null, id: NodeId, how = 'hung up'): Rejected => {
  // The copy is `id`, not the peer.
  const kind = code === null ? 'frame' : code === 'copy' ? 'handshake' : kindOf(code)
  return { _tag: 'Rejected', from: peer, kind, reason: `${peer} ${how}: ${advice(code, id, peer)}` }
}

/** The advice if two servers called `id` have, or had, the same data directory. */
export const keepOne = (id: NodeId): string =>
  `If the other one still runs, stop the copy. If not, start ${id} with the newest directory. If that is lost, give ${id} an empty one ` +
  `(\`rxraft init --join\`), start it, and ${readmit(id)}`

/** The way back for a server with a new data directory. */
export const readmit = (id: NodeId): string => `admit the new one in its place: \`rxraft member readmit ${id}\`.`

/** Advice for the operator of the server `id`, which `peer` has refused. */
export const advice = (code: RefusalCode | null, id: NodeId, peer: NodeId): string => {
  switch (code) {
    case 'certificate':
      return `${peer} does not accept the certificate of ${id}: give ${id} a valid one of the cluster's authority, with ${id} as DNS name.`
    case 'token':
      return `${peer} does not accept the token of ${id}: give ${id} the token of ${peer}, or one that its function authenticate accepts.`
    case 'version':
      return `${peer} runs a release of rxraft that cannot share a cluster with that of ${id}: follow docs/upgrade.md.`
    case 'cluster':
      return `${peer} belongs to another cluster: correct its address. If your cluster was recovered under a new name, ${id} needs a new data directory: see docs/repairs.md.`
    case 'name':
      return `${peer} is not the server that was called, or does not know ${id}: compare names and addresses in the lists of peers of both.`
    case 'constants':
      return `${peer} has other constants: give all servers of the cluster the same least election timeout and maxFrameBytes.`
    case 'incarnation':
      return `another data directory answered when ${peer} called ${id}: stop one of two servers called ${id}, or correct the address that ${peer} has for it. If ${id} has just got a new disk, this passes by itself.`
    case 'copy':
      return `${id} runs from a copy of its data directory, and lacks what was written since. ${keepOne(id)}`
    case 'timeout':
      return `${peer} heard no greeting in time: look at the network between the two, and at how busy both are.`
    case 'frame':
    case 'message':
      return `${peer} did not understand what it was sent: run versions of rxraft that understand each other.`
    case 'limit':
      return `${peer} takes no more connections: see who else calls it, or raise its maxConnections.`
    case null:
      return `the reason that ${peer} gave is not understood: run versions of rxraft that understand each other.`
  }
}
