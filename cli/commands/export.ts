import { lineOf } from '../client/jsonLines.js'
import { pagesOf } from '../client/pages.js'
import { withClient } from '../client/withClient.js'
import type { Command, CommandCall } from '../command.js'
import { done, type CliOutcome, refused } from '../outcome.js'
import { print } from '../print.js'
import type { Client } from '../../streams/kv.js'

/** `rxraft export`: keys and values as lines, all as they were at one revision. */
export const exportKeys: Command = (call) => withClient(call.settings, (client) => printAll(client, call))

const printAll = async (client: Client, { args: [prefix = ''], json, io }: CommandCall): Promise<CliOutcome> => {
  const out = json ? io.stderr : io.stdout
  let keys = 0
  let at: number | null = null
  for await (const { revision, kvs } of pagesOf(client, { prefix, revision: null, limit: Infinity })) {
    const lines = kvs.map(lineOf)
    if (lines.includes(null))
      return refused('KeyNotText', 'A key is not UTF-8 text, and has no line: use `rxraft backup`, which keeps all bytes.')
    await print(out, lines.map((line) => `${line ?? ''}\n`).join(''))
    keys += kvs.length
    at = revision
  }
  return done({ revision: at, keys })
}
