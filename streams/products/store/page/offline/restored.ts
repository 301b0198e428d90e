import * as shape from '../../../../../src/products/store/format/shape.js'
import { normalizeCommand, type StoreCommand } from '../../../../../src/products/store/format/command.js'
import type { OutboxBatch, BatchId, RestoredCommands } from '../../../../../src/products/store/dispatch/outbox.js'
import { utf8Length } from '../../../../../src/platform.js'
import { Dispatched } from '../../dispatch/dispatch.js'
import type { PendingCommand } from '../../dispatch/outbox.js'
import { type RootReducer, validatePageCommand } from '../../../../../src/products/store/reduce/rootReducer.js'
import { parseMessage } from '../framing.js'
import type { PageState } from '../pageState.js'
import { StoredCommand, valueIn } from './database.js'
import { toJson } from '../../../../../src/values/json.js'

const Command = shape.intersection([shape.type({ type: shape.string }), shape.partial({ payload: shape.unknown, version: shape.number })])

interface Found extends RestoredCommands<PendingCommand> {
  /** The commands that were never sent and do not fit this code, each with the reason. */
  readonly refused: ReadonlyArray<readonly [StoreCommand, string]>
  readonly isDamaged: boolean
  /** The time of each dispatch. A command of an older release has 0, so it goes before the others. */
  readonly times: ReadonlyMap<PendingCommand, number>
}

/** The commands in the records of a tab. One that was sent goes again even if this code does not know it. */
export const restoreCommands = (records: ReadonlyArray<unknown>, rootReducer: RootReducer): Found => {
  const batches = new Map<string, OutboxBatch<PendingCommand> & { readonly commands: PendingCommand[] }>()
  const waiting: PendingCommand[] = []
  const refused: [StoreCommand, string][] = []
  const times = new Map<PendingCommand, number>()
  let isDamaged = false
  for (const record of records) {
    const stored = valueIn(StoredCommand, record)
    const given = stored && parseMessage(Command, stored.text)
    isDamaged ||= given === null
    if (stored === null || given === null) continue
    const { batch } = stored
    const sent = normalizeCommand(given)
    const logged = validatePageCommand(rootReducer, given, Infinity)
    const command = logged._tag === 'Left' ? null : logged.right
    const since = rootReducer.reducerOf(given.type)?.since ?? 1
    const pending = {
      place: 0,
      command,
      version: given.version,
      sent,
      bytes: utf8Length(toJson(sent)),
      since,
      dispatched: new Dispatched(),
    }
    times.set(pending, stored.at ?? 0)
    if (batch !== null) {
      const key = JSON.stringify(batch)
      if (!batches.has(key)) batches.set(key, { id: { ...batch, after: batch.after ?? batch.session }, commands: [], isRestored: true })
      batches.get(key)!.commands.push(pending)
    } else if (logged._tag === 'Left') refused.push([given, logged.left])
    else waiting.push(pending)
  }
  return { batches: [...batches.values()], waiting, refused, isDamaged, times }
}

/** False if the state surely lacks a batch of another page. Only then may its commands be shown on top of it. */
export const mayHaveBatch = ({ reduced, recent }: PageState, { session, first, after }: BatchId): boolean =>
  recent.batches.some((batch) => batch.session === session && batch.serial >= first) ||
  (reduced?.session === session ? reduced.serial >= first : recent.after > after)
