import { annotate, annotationIn, asksForOutcomes, contentIn, hasKey, kindIn, noBytes } from '../raft/annotated.js'
import * as Kind from '../raft/annotatedKinds.js'
import type { RaftEvent } from '../raft/event.js'
import type { Propose } from '../raft/messages.js'

export type Proposed = Extract<RaftEvent, { readonly _tag: 'Proposed' }>
export type Forwarded = Extract<RaftEvent, { readonly _tag: 'Received' }> & { readonly message: Propose }

/** Commands that wait for the leader's reducer, as the event that has brought them. */
export type ScanBatch = Proposed | Forwarded

/** The batch for entries that no client has proposed. Clients count their requests from 1. */
export const upkeep: Proposed = { _tag: 'Proposed', request: 0, commands: [] }

/** The batch for an entry that lets the time of the idempotency keys pass. */
export const expiry: Proposed = { ...upkeep }

export const commandsOf = (batch: ScanBatch): ReadonlyArray<Uint8Array> => (batch._tag === 'Proposed' ? batch : batch.message).commands

export const withCommands = (batch: ScanBatch, commands: ReadonlyArray<Uint8Array>): ScanBatch =>
  batch._tag === 'Proposed' ? { ...batch, commands } : { ...batch, message: { ...batch.message, commands } }

export const isResent = (batch: ScanBatch): boolean => {
  const [first] = commandsOf(batch)
  return first !== undefined && (kindIn(first) === Kind.Resent || kindIn(first) === Kind.KeyedResent)
}

/** The first command of a batch that goes to a second leader. */
export const asResent = (command: Uint8Array): Uint8Array =>
  annotate(
    hasKey(command) ? Kind.KeyedResent : Kind.Resent,
    contentIn(command),
    asksForOutcomes([command]) ? annotationIn(command) : noBytes,
  )
