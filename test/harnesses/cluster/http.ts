import { Agent, request } from 'node:http'
import type { KeyValueInput, KeyValueOutput } from '../../../streams/testing.js'

/** What a client knows after a request (docs/kv/errors.md, "HTTP"). */
export type Reply =
  | { readonly _tag: 'Done'; readonly value: KeyValueOutput }
  | { readonly _tag: 'NotDone' }
  /** It may have been done, or may yet be. */
  | { readonly _tag: 'Unknown' }

/** How clients speak to the servers. */
export interface Protocol {
  readonly read: (url: string, key: string) => Promise<Reply>
  readonly write: (url: string, key: string, input: KeyValueInput, idempotencyKey?: string) => Promise<Reply>
  /** True if a write may have an idempotency key, and may append to a value. Without that, writes compare and set. */
  readonly hasAppends: boolean
}

const agent = new Agent({ keepAlive: true })
/** A server that is stopped or cut off sends nothing. */
const timeoutMs = 15_000

/** One request to one server. */
export const ask = (
  url: string,
  method: string,
  path: string,
  body?: string,
  headers: Readonly<Record<string, string>> = {},
): Promise<Reply> =>
  new Promise((resolve) => {
    const asked = request(url + path, { method, headers, agent, timeout: timeoutMs }, (response) => {
      const chunks: Buffer[] = []
      response.on('data', (chunk: Buffer) => chunks.push(chunk))
      response.on('end', () => resolve(replyOf(response.statusCode!, Buffer.concat(chunks).toString())))
      response.on('error', () => resolve({ _tag: 'Unknown' }))
    })
    asked.on('timeout', () => asked.destroy())
    asked.on('error', ({ code }: NodeJS.ErrnoException) => resolve({ _tag: code === 'ECONNREFUSED' ? 'NotDone' : 'Unknown' }))
    asked.end(body)
  })

const replyOf = (status: number, body: string): Reply => {
  if (status === 200) return { _tag: 'Done', value: body }
  if (status === 404 && body.includes('KeyNotFound')) return { _tag: 'Done', value: null }
  return { _tag: status === 504 ? 'Unknown' : 'NotDone' }
}

/** HTTP, as docs/kv/http.md has it. */
export const overHttp: Protocol = {
  hasAppends: true,
  read: (url, key) => ask(url, 'GET', `/v1/kv/${key}`),
  write: async (url, key, input, idempotencyKey) => {
    const reply = await send(url, key, input, idempotencyKey)
    // The answer has the revision, which the model does not know.
    return reply._tag === 'Done' ? { ...reply, value: null } : reply
  },
}

const send = (url: string, key: string, input: KeyValueInput, idempotencyKey?: string): Promise<Reply> => {
  const headers = idempotencyKey === undefined ? {} : { 'idempotency-key': idempotencyKey }
  const path = `/v1/kv/${key}`
  switch (input._tag) {
    case 'Put':
      return ask(url, 'PUT', path, input.value, headers)
    case 'Append':
      return ask(url, 'POST', `${path}/append`, input.value, headers)
    default:
      return ask(url, 'DELETE', path, undefined, headers)
  }
}
