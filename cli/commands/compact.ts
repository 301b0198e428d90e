import { either } from 'fp-ts'
import { revision as asRevision } from '../../src/products/kv/index.js'
import type { Client } from '../../streams/kv.js'
import { groupsAt, inEachGroup } from '../client/eachGroup.js'
import { execute } from '../client/execute.js'
import { wholeIn, wholeOption } from '../client/values.js'
import { withClient } from '../client/withClient.js'
import type { Command } from '../command.js'
import type { Settings } from '../config/settings.js'
import { done, type CliOutcome, usage } from '../outcome.js'

/** `rxraft compact REVISION`, and `rxraft compact --keep N`. */
export const compact: Command = async (call) => {
  const {
    args: [text],
    settings,
  } = call
  const keep = wholeOption(call, 'keep', null, { min: 1 })
  if (either.isLeft(keep)) return keep.left
  const { right: count } = keep
  if ((text === undefined) === (count === null)) return usage('Usage', 'compact takes a revision, or --keep: rxraft compact --keep 1000')
  if (count !== null) return inEachGroup(settings, (own) => keeping(own, count))
  const oldest = wholeIn(text!, 'The revision', { min: 1 })
  if (either.isLeft(oldest)) return oldest.left
  const outcome = await withClient(settings, (client) => compactTo(client, oldest.right))
  if (outcome._tag !== 'Done' || ((await groupsAt(settings))?.length ?? 0) < 2) return outcome
  const warning = 'That is group 0 alone, since each group has its own revisions. Name another with --group, or compact all with --keep.'
  return done({ ...outcome.details, warning }, `${String(outcome.text)}${warning}\n`)
}

const compactTo = async (client: Client, oldest: number): Promise<CliOutcome> => {
  const { revision } = await execute(client, { _tag: 'Compact', revision: asRevision(oldest) }, 'CompactDone')
  return done({ compactRevision: oldest, revision }, `revision ${oldest} is the oldest now\n`)
}

/** A store that has no more than `count` revisions is as it should be. */
const keeping = async (settings: Settings, count: number): Promise<CliOutcome> => {
  const outcome = await withClient(settings, async (client) => {
    // Each group answers this, whatever keys it has.
    const { revision } = await execute(client, { _tag: 'SetLimits', limits: {} }, 'LimitsSet')
    return compactTo(client, Math.max(1, revision - count + 1))
  })
  return outcome._tag === 'Refused' && outcome.reason === 'Compacted' ? done({}, 'there is no older revision\n') : outcome
}
