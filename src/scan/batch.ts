import { kindIn } from '../raft/annotated.js'
import * as Kind from '../raft/annotatedKinds.js'
import type { RaftEvent } from '../raft/event.js'
import type { Propose } from '../raft/messages.js'

export type Proposed = Extract<RaftEvent, { readonly _tag: 'Proposed' }>
export type Forwarded = Extract<RaftEvent, { readonly _tag: 'Received' }> & { readonly message: Propose }

/** Commands that wait for the leader's reducer, as the event that has brought them. */
export type Batch = Proposed | Forwarded

/** The batch for entries that no client has proposed. Clients count their requests from 1. */
export const upkeep: Proposed = { _tag: 'Proposed', request: 0, commands: [] }

export const commandsOf = (batch: Batch): ReadonlyArray<Uint8Array> => (batch._tag === 'Proposed' ? batch : batch.message).commands

export const withCommands = (batch: Batch, commands: ReadonlyArray<Uint8Array>): Batch =>
  batch._tag === 'Proposed' ? { ...batch, commands } : { ...batch, message: { ...batch.message, commands } }

export const isResent = (batch: Batch): boolean => {
  const [first] = commandsOf(batch)
  return first !== undefined && kindIn(first) === Kind.Resent
}
