import type { KeyRequest } from '../../idempotency/admit.js'
import { decodeUtf8 } from '../../platform.js'
import { annotationIn } from '../../raft/annotated.js'
import * as Kind from '../../raft/annotatedKinds.js'
import type { AddedFields } from '../addedFields.js'
import { annotateWith } from '../annotation.js'

/** The annotation of a command with an idempotency key, on its way to the leader. */
export interface KeyAnnotation extends KeyRequest {
  /** The fields that the schema has added to the command. */
  readonly added?: AddedFields
}

export const withKey = (command: Uint8Array, request: KeyAnnotation): Uint8Array =>
  annotateWith(Kind.Keyed, command, JSON.stringify(request))

export const requestIn = (command: Uint8Array): KeyAnnotation => JSON.parse(decodeUtf8(annotationIn(command))) as KeyAnnotation
