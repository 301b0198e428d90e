import { either } from 'fp-ts'
import { successorIn, Transferred, transferred } from '../client/transfer.js'
import type { Command } from '../command.js'
import { ask } from './ask.js'
import { withCluster } from './cluster.js'

/** `rxraft transfer --replicas`. */
export const transfer: Command = async (call) => {
  const to = successorIn(call, 'InvalidOption')
  if (either.isLeft(to)) return to.left
  const request = { _tag: 'Transfer', to: to.right } as const
  return withCluster(call, (cluster) => ask(cluster, { request, timeoutMs: 10_000, result: Transferred, onResult: transferred }))
}
