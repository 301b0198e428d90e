import { decodeUtf8, encodeUtf8Into, utf8Length } from '../../platform.js'
import { annotate, annotationIn, noBytes } from '../../raft/annotated.js'
import * as Kind from '../../raft/annotatedKinds.js'
import type { AddedFields } from '../addedFields.js'

/** The annotation of a command with an idempotency key, on its way to the leader. */
export interface KeyRequest {
  readonly key: string
  readonly fingerprint: string
  /** The log time at the proposer's server, from before any attempt of this call can have applied. */
  readonly since: number
  /** True: the proposer only asks for the outcome of the key. The command is left out, and no reducer runs. */
  readonly isInquiry?: true
  /** The fields that the schema has added to the command. */
  readonly added?: AddedFields
}

export const withKey = (command: Uint8Array, request: KeyRequest): Uint8Array => {
  const json = JSON.stringify(request)
  const keyed = annotate(Kind.Keyed, command, noBytes, utf8Length(json))
  encodeUtf8Into(json, annotationIn(keyed))
  return keyed
}

export const requestIn = (command: Uint8Array): KeyRequest => JSON.parse(decodeUtf8(annotationIn(command))) as KeyRequest
