import { either } from 'fp-ts'
import { revision as asRevision } from '../../src/kv/index.js'
import { execute } from '../client/execute.js'
import { wholeIn } from '../client/values.js'
import { withClient } from '../client/withClient.js'
import type { Command } from '../command.js'
import { done } from '../outcome.js'

/** `rxraft compact REVISION`. */
export const compact: Command = async ({ args: [text = ''], settings }) => {
  const oldest = wholeIn(text, 'The revision', { min: 1 })
  if (either.isLeft(oldest)) return oldest.left
  return withClient(settings, async (client) => {
    const { revision } = await execute(client, { _tag: 'Compact', revision: asRevision(oldest.right) }, 'CompactDone')
    return done({ compactRevision: oldest.right, revision }, `revision ${oldest.right} is the oldest now\n`)
  })
}
