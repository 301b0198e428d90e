import { PassThrough } from 'node:stream'
import { setTimeout as sleep } from 'node:timers/promises'
import { either } from 'fp-ts'
import { lastValueFrom, NEVER, Subject, Subscription } from 'rxjs'
import type { Io } from '../../../cli/io.js'
import { run } from '../../../cli/program.js'
import type { KvCommand } from '../../../src/products/kv/command.js'
import { leaseId } from '../../../src/products/kv/ids.js'
import { asyncDispose } from '../../../streams/base/dispose.js'
import { sseReader } from '../../../streams/base/http/sse.js'
import { answerIn, expecting } from '../../../streams/products/kv/client/asking.js'
import { createClient } from '../../../streams/products/kv/client/createClient.js'
import { httpTransport } from '../../../streams/products/kv/client/http/httpTransport.js'
import type { KvItem } from '../../../streams/products/kv/client/items.js'
import { ClientError } from '../../../streams/products/kv/client/outcome.js'
import { listsIn, piecesOfDone, txnIn } from '../../../streams/products/kv/json/txn.js'
import { textOfKey } from '../../../streams/products/kv/text.js'
import type { Operation } from './operations.js'

/*
 * The three doors of a store. Each gives the answer in its own form, which is compared only with that of the same door.
 */

export interface Door {
  /** The answer, or `{ refused }`. `choice` selects a machine, and among ways to ask. */
  readonly ask: (operation: Operation, choice: number) => Promise<unknown>
  /** Watches from now on. `told` gets the key and the value of each change, and null for a delete. */
  readonly watch: (prefix: string, told: Told, failed: (why: unknown) => void) => Subscription
  readonly close: () => void
}

type Told = (key: string, text: string | null) => void

export interface Entrance {
  readonly urls: ReadonlyArray<string>
  readonly token: string | null
}

const timeoutMs = 60_000
const ttlMs = 3_600_000
const textOf = (value: Uint8Array): string => Buffer.from(value).toString()
const fromBase64 = (value: string): string => Buffer.from(value, 'base64').toString()

export const clientDoor = ({ urls, token }: Entrance): Door => {
  const transport = httpTransport({ token })
  const newClient = () => createClient({ transport, endpoints: urls, timeoutMs })
  const known = newClient()
  const shown = (item: KvItem | null) => item && { ...item, value: textOf(item.value) }
  const ask = async (client: typeof known, operation: Operation): Promise<unknown> => {
    const execute = async (command: KvCommand) => answerIn(await lastValueFrom(client.execute(command)))
    switch (operation._tag) {
      case 'Put':
        return client.put(operation.key, operation.text, operation.lease === undefined ? {} : { lease: operation.lease })
      case 'Append':
        return client.append(operation.key, operation.text)
      case 'Get':
        return shown(await client.get(operation.key))
      case 'Range':
        return client.range(operation.prefix, operation.select).then(({ items, more }) => ({ items: items.map(shown), more }))
      case 'Count':
        return client.range(operation.prefix, { countOnly: true })
      case 'Scan': {
        const items = []
        for await (const item of client.scan(operation.prefix)) items.push(shown(item))
        return items
      }
      case 'Txn': {
        const txn = either.chain((lists: Parameters<typeof txnIn>[0]) => txnIn(lists, 100))(listsIn(Buffer.from(operation.json)))
        if (either.isLeft(txn)) throw new Error(txn.left)
        return JSON.parse([...piecesOfDone(expecting('TxnDone')(await execute(txn.right)))].join('')) as unknown
      }
      case 'Grant':
        return execute({ _tag: 'GrantLease', id: leaseId(operation.lease), ttlMs })
      case 'Renew':
        return execute({ _tag: 'RenewLease', id: leaseId(operation.lease) })
      case 'Show':
        return expecting('LeaseShown')(await execute({ _tag: 'ShowLease', id: leaseId(operation.lease), keys: true })).keys.map(textOfKey)
      case 'Revoke':
        return (await execute({ _tag: 'RevokeLease', id: leaseId(operation.lease) }))._tag
      case 'Lock':
        await (await client.lock(operation.name, { ttlMs }).acquire())[asyncDispose]()
        return 'Held'
    }
  }
  return {
    // A new client knows no shard yet.
    ask: async (operation, choice) => {
      const client = choice % 3 === 0 ? newClient() : known
      try {
        return await ask(client, operation)
      } catch (error) {
        if (!(error instanceof ClientError)) throw error
        return { refused: error.reason._tag === 'Refused' ? error.reason.refusal._tag : error.reason._tag }
      } finally {
        if (client !== known) client.close()
      }
    },
    watch: (prefix, told, error) =>
      known.watch(prefix).subscribe({
        next: ({ events }) =>
          events.forEach((one) => (one._tag === 'Put' ? told(one.item.key, textOf(one.item.value)) : told(one.key, null))),
        error,
      }),
    close: () => {
      known.close()
      transport.close()
    },
  }
}

interface Page {
  readonly kvs: ReadonlyArray<{ readonly key: string }>
  readonly more: boolean
}

/** `repeat` sends an earlier write again, under the same idempotency key or serial. */
export const httpDoor = ({ urls, token }: Entrance): Door & { readonly repeat: (choice: number) => Promise<unknown> } => {
  const user = token === null ? {} : { authorization: `Bearer ${token}` }
  const writes: ((choice: number) => Promise<unknown>)[] = []
  let session: Promise<unknown> | undefined

  /** Asks one machine after another until there is an answer. */
  const send = async (choice: number, method: string, path: string, body?: string, headers = {}): Promise<unknown> => {
    for (let turn = choice, end = Date.now() + timeoutMs; Date.now() < end; turn++) {
      if (turn > choice) await sleep(20)
      const answer = await fetch(`${urls[turn % urls.length]}/v1/${path}`, {
        method,
        headers: { ...user, ...headers },
        ...(body && { body }),
      })
        .then(async (response) => ({ status: response.status, type: response.headers.get('content-type'), text: await response.text() }))
        .catch(() => null)
      if (answer === null || answer.status === 503 || answer.status === 504) continue
      if (answer.type === 'application/octet-stream') return answer.text
      const json = JSON.parse(answer.text) as { readonly error?: { readonly tag: string } }
      return json.error === undefined ? json : { refused: json.error.tag }
    }
    return { refused: 'Unavailable' }
  }
  let serials = 0
  const write = async (choice: number, method: string, path: string, body?: string): Promise<unknown> => {
    const { session: id, history } = (await (session ??= send(choice, 'POST', 'session'))) as Record<string, string>
    const inSession = { 'rxraft-session': id, 'rxraft-history': history, 'rxraft-serial': serials++, 'rxraft-first-unanswered': 0 }
    const headers = choice % 2 === 0 ? inSession : { 'idempotency-key': `${id}-${serials}` }
    const again = (at: number): Promise<unknown> => send(at, method, path, body, headers)
    const answer = await again(choice)
    if (!Object.hasOwn(answer as object, 'refused') && path.endsWith('append')) writes.push(again)
    return answer
  }
  const kv = (key: string): string => `kv/${encodeURIComponent(key)}`
  const range = (choice: number, query: object): Promise<unknown> =>
    send(choice, 'GET', `kv?${new URLSearchParams(query as Record<string, string>).toString()}`)

  const ask: Door['ask'] = async (operation, choice) => {
    switch (operation._tag) {
      case 'Put':
        return write(
          choice,
          'PUT',
          `${kv(operation.key)}${operation.lease === undefined ? '' : `?lease=${operation.lease}`}`,
          operation.text,
        )
      case 'Append':
        return write(choice, 'POST', `${kv(operation.key)}/append`, operation.text)
      case 'Get':
        return send(choice, 'GET', kv(operation.key))
      case 'Range':
        return range(choice, { prefix: operation.prefix, ...operation.select })
      case 'Count':
        return range(choice, { prefix: operation.prefix, countOnly: true })
      case 'Scan': {
        const pages: Page[] = []
        while (pages.length === 0 || pages.at(-1)!.more) {
          const start = pages.length === 0 ? '' : `${pages.at(-1)!.kvs.at(-1)!.key}\0`
          pages.push((await range(choice + pages.length, { prefix: operation.prefix, limit: 4, start })) as Page)
        }
        return pages
      }
      case 'Txn':
        return write(choice, 'POST', 'txn', operation.json)
      case 'Grant':
        return write(choice, 'PUT', `leases/${operation.lease}?ttlMs=${ttlMs}`)
      case 'Renew':
        return send(choice, 'POST', `leases/${operation.lease}`)
      case 'Show':
        return send(choice, 'GET', `leases/${operation.lease}`)
      case 'Revoke':
        return write(choice, 'DELETE', `leases/${operation.lease}`).then((answer) => ({ ...(answer as object), deleted: undefined }))
      case 'Lock':
        throw new TypeError('HTTP has no locks.')
    }
  }

  /** As an `EventSource` does. It also changes the machine after some events, so that each kind of id is used. */
  const watch: Door['watch'] = (prefix, told, failed) => {
    const abort = new AbortController()
    let id: string | null = null
    const connect = async (turn: number): Promise<void> => {
      const headers = { ...user, accept: 'text/event-stream', ...(id !== null && { 'last-event-id': id }) }
      const response = await fetch(`${urls[turn % urls.length]}/v1/watch?prefix=${encodeURIComponent(prefix)}`, {
        headers,
        signal: abort.signal,
      })
      if (response.status !== 200 && response.status !== 503) failed(await response.text())
      const [read, decoder] = [sseReader(1 << 20), new TextDecoder()]
      let left = 15
      for await (const piece of response.body as AsyncIterable<Uint8Array>)
        for (const { data, event, id: last } of read(decoder.decode(piece, { stream: true }))) {
          id = last ?? id
          if (event === 'error' && data.includes('Compacted')) failed(data)
          if (event === 'error') return
          const { events = [] } = JSON.parse(data || '{}') as { events?: { key: string; value?: string }[] }
          for (const { key, value } of events) told(key, value === undefined ? null : fromBase64(value))
          if (--left === 0) return
        }
    }
    void (async () => {
      for (let turn = 0; !abort.signal.aborted; turn++) {
        await connect(turn).catch(() => undefined)
        await sleep(20)
      }
    })()
    return new Subscription(() => abort.abort())
  }
  return { ask, watch, repeat: async (choice) => writes[choice % writes.length]?.(choice), close: () => undefined }
}

export const commandDoor = ({ urls, token }: Entrance): Door => {
  const rxraft = (args: ReadonlyArray<string>, print?: (text: string) => void, interrupt$: Io['interrupt$'] = NEVER) => {
    const stdout = new PassThrough({ encoding: 'utf8' }).on('data', print ?? (() => undefined))
    const env = { RXRAFT_ENDPOINTS: urls.join(), RXRAFT_TIMEOUT_MS: `${timeoutMs}`, ...(token !== null && { RXRAFT_TOKEN: token }) }
    return run(args, '', () => undefined, { env, stdin: new PassThrough(), stdout, stderr: stdout, interrupt$ } as unknown as Io)
  }
  const argumentsOf = (operation: Operation): ReadonlyArray<string> => {
    switch (operation._tag) {
      case 'Put':
        return ['put', operation.key, operation.text, ...(operation.lease === undefined ? [] : ['--lease', operation.lease])]
      case 'Append':
        return ['append', operation.key, operation.text]
      case 'Get':
        return ['get', operation.key]
      case 'Range': {
        const { limit, sortBy, descending, keysOnly } = operation.select
        const flags = [...(descending ? ['--descending'] : []), ...(keysOnly ? ['--keys-only'] : [])]
        return ['get', '--prefix', operation.prefix, '--limit', `${limit}`, '--sort-by', sortBy, ...flags]
      }
      case 'Count':
        return ['get', '--prefix', operation.prefix, '--count-only']
      case 'Scan':
        return ['export', operation.prefix]
      case 'Txn':
        return ['txn', operation.json]
      case 'Renew':
      case 'Show':
      case 'Revoke':
        return ['lease', operation._tag.toLowerCase(), operation.lease]
      case 'Grant':
      case 'Lock':
        throw new TypeError(`The command line has no ${operation._tag} with a given name alone.`)
    }
  }
  return {
    ask: async (operation) => {
      let printed = ''
      const outcome = (await rxraft(argumentsOf(operation), (text) => (printed += text)))!
      if (outcome._tag !== 'Done') return { refused: outcome.reason }
      await sleep(0)
      return operation._tag === 'Revoke' ? 'Done' : { ...outcome.details, printed }
    },
    watch: (prefix, told, failed) => {
      const interrupt$ = new Subject<NodeJS.Signals>()
      const print = (text: string): void => {
        for (const [, , key, value] of text.split('\n').map((line) => line.split('\t'))) if (key !== undefined) told(key, value ?? null)
      }
      rxraft(['watch', prefix], print, interrupt$).then((outcome) => outcome?._tag === 'Done' || failed(outcome), failed)
      return new Subscription(() => interrupt$.next('SIGINT'))
    },
    close: () => undefined,
  }
}
