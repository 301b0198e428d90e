import type { KeyRequest } from '../../idempotency/admit.js'
import { decodeUtf8, encodeUtf8Into, utf8Length } from '../../platform.js'
import { annotate, annotationIn, noBytes } from '../../raft/annotated.js'
import * as Kind from '../../raft/annotatedKinds.js'
import type { AddedFields } from '../addedFields.js'

/** The annotation of a command with an idempotency key, on its way to the leader. */
export interface KeyAnnotation extends KeyRequest {
  /** The fields that the schema has added to the command. */
  readonly added?: AddedFields
}

export const withKey = (command: Uint8Array, request: KeyAnnotation): Uint8Array => {
  const json = JSON.stringify(request)
  const keyed = annotate(Kind.Keyed, command, noBytes, utf8Length(json))
  encodeUtf8Into(json, annotationIn(keyed))
  return keyed
}

export const requestIn = (command: Uint8Array): KeyAnnotation => JSON.parse(decodeUtf8(annotationIn(command))) as KeyAnnotation
