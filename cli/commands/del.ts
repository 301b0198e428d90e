import { keyOfBytes, withPrefix } from '../../src/products/kv/index.js'
import { execute } from '../client/execute.js'
import { deletedLine } from '../client/values.js'
import { withClient } from '../client/withClient.js'
import type { Command } from '../command.js'
import { done } from '../outcome.js'

/** `rxraft del KEY` and `rxraft del --prefix KEY`. */
export const del: Command = ({ args: [key = ''], options, settings }) =>
  withClient(settings, async (client) => {
    if (options['prefix'] === true) {
      const range = withPrefix(keyOfBytes(Buffer.from(key)))
      const { revision, deleted } = await execute(client, { _tag: 'Delete', range, prevKv: false }, 'Deleted')
      return done({ prefix: key, revision, deleted }, deletedLine({ revision, deleted }))
    }
    const { revision, deleted } = await client.delete(key)
    return done({ key, revision, deleted }, deleted === 0 ? 'there was no such key\n' : `revision ${revision}\n`)
  })
