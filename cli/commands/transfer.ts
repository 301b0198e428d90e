import { either } from 'fp-ts'
import { connecting } from '../client/connecting.js'
import { askTransfer, successorIn } from '../client/transfer.js'
import { endpointsOf } from '../client/withClient.js'
import type { Command } from '../command.js'
import { refused } from '../outcome.js'

/** Longer than a transfer takes with any useful election timeout. */
const defaultTimeoutMs = 10_000

/** `rxraft transfer [--to ID]`. It asks the first server that it can reach, which forwards to the leader. */
export const transfer: Command = async (call) => {
  const { settings } = call
  const { timeoutMs = defaultTimeoutMs } = settings
  const endpoints = endpointsOf(settings)
  const to = successorIn(call, 'BadRequest')
  if (either.isLeft(to)) return to.left
  return connecting(settings, async (connector) => {
    for (const endpoint of endpoints) {
      const outcome = await askTransfer(connector, endpoint, to.right, timeoutMs)
      if (outcome !== null) return outcome
    }
    return refused(
      'Unavailable',
      `No server answers, and nothing was done. Asked: ${endpoints.join(', ')}. \`rxraft status\` tells what each of them says.`,
    )
  })
}
