import { Transferred, transferred } from '../client/transfer.js'
import { textOption } from '../client/values.js'
import type { Command } from '../command.js'
import { ask } from './ask.js'
import { withCluster } from './cluster.js'

/** `rxraft transfer --replicas`. */
export const transfer: Command = (call) =>
  withCluster(call, (cluster) =>
    ask(cluster, {
      request: { _tag: 'Transfer', to: textOption(call, 'to') },
      timeoutMs: 10_000,
      result: Transferred,
      onResult: transferred,
    }),
  )
