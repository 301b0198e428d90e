import { either } from 'fp-ts'
import { pagesOf, type Listing } from '../client/pages.js'
import { selectedBy } from '../client/rangeFlags.js'
import { itemDetails, keyLine, wholeOption } from '../client/values.js'
import { withClient } from '../client/withClient.js'
import type { CommandCall, Command } from '../command.js'
import { type Details, done, type CliOutcome, refused } from '../outcome.js'
import { print } from '../print.js'
import type { Client } from '../../streams/kv.js'
import { itemOf } from '../../streams/products/kv/client/items.js'
import { printable } from '../../streams/base/text/printable.js'

/** `rxraft get KEY` and `rxraft get --prefix KEY`. */
export const get: Command = async (call) => {
  const { args, options, settings, json } = call
  const revision = wholeOption(call, 'revision', null)
  // The whole answer must fit into the reader's memory, because with `--json` it is one line.
  const limit = wholeOption(call, 'limit', json ? 10_000 : Infinity, { min: 1 })
  const selected = selectedBy(call)
  if (either.isLeft(revision)) return revision.left
  if (either.isLeft(limit)) return limit.left
  if (either.isLeft(selected)) return selected.left
  const { countOnly = false, ...select } = selected.right
  const consistency = options['stale'] === true ? 'stale' : 'linearizable'
  const listing: Listing = { prefix: args[0] ?? '', revision: revision.right, limit: limit.right, select, consistency }
  return withClient(settings, (client) => {
    if (countOnly) return countAll(client, listing)
    return options['prefix'] === true ? list(client, listing, call) : getOne(client, listing, call)
  })
}

const how = ({ revision, consistency }: Listing) => ({ ...(revision !== null && { revision }), ...(consistency && { consistency }) })

const getOne = async (client: Client, listing: Listing, { args: [key = ''], io }: CommandCall): Promise<CliOutcome> => {
  const item = await client.get(key, how(listing))
  if (item === null) return refused('NotFound', `There is no key ${JSON.stringify(key)}.`, { key })
  return done(itemDetails(item), io.stdout.isTTY ? `${Buffer.from(item.value).toString().replaceAll('\r\n', '\n')}\n` : item.value)
}

const countAll = async (client: Client, listing: Listing): Promise<CliOutcome> => {
  const { revision: seen, count = 0 } = await client.range(listing.prefix, { countOnly: true, ...how(listing) })
  return done({ revision: seen, count }, `${count}\n`)
}

const list = async (client: Client, listing: Listing, { json, io }: CommandCall): Promise<CliOutcome> => {
  const items: Details[] = []
  let last: { readonly revision: number | null; readonly more: boolean } = { revision: listing.revision, more: false }
  for await (const page of pagesOf(client, listing)) {
    last = page
    const found = page.kvs.map(itemOf)
    if (json) items.push(...found.map(itemDetails))
    else await print(io.stdout, found.map(listing.select?.keysOnly === true ? ({ key }) => `${printable(key)}\n` : keyLine).join(''))
  }
  if (last.more && !json) await print(io.stderr, 'rxraft: there are more keys: give a longer prefix or a higher --limit\n')
  return done({ revision: last.revision, items, more: last.more })
}
