import { either } from 'fp-ts'
import * as t from 'io-ts'
import { wholeIn } from '../client/values.js'
import type { Command } from '../command.js'
import { done } from '../outcome.js'
import { print } from '../print.js'
import { printable } from '../../streams/base/text/printable.js'
import { ask } from './ask.js'
import { withCluster } from './cluster.js'

/** The migration of a large state may take long. */
const activationMs = 3_600_000

/** `rxraft activate VERSION`. It prints each stage. */
export const activate: Command = async (call) => {
  const { args, json, io } = call
  const wanted = wholeIn(args[0] ?? '', 'the version', { min: 1 })
  if (either.isLeft(wanted)) return wanted.left
  return withCluster(call, (cluster) =>
    ask(cluster, {
      request: { _tag: 'Activate', version: wanted.right },
      timeoutMs: activationMs,
      onOutput: (stage) => print(json ? io.stderr : io.stdout, `${printable(stage.toString())}\n`).then(() => null),
      result: t.type({ version: t.number }),
      onResult: ({ version }) => done({ version }, `version ${version} is active\n`),
    }),
  )
}
