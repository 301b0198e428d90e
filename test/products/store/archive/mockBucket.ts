import { once } from 'node:events'
import { createServer, type IncomingMessage } from 'node:http'
import type { AddressInfo } from 'node:net'
import { buffer } from 'node:stream/consumers'
import { SortedObjects } from './sortedObjects.js'

export type Refuse = (request: IncomingMessage, body: Buffer) => readonly [status: number, code: string] | false

/** Serves the four calls of S3 on loopback, for a bucket at the path `root`. It checks no signature. */
export const serveMockBucket = async (refuse: Refuse = () => false, root = '/shop') => {
  const objects = new SortedObjects()
  const list = (query: URLSearchParams): string => {
    const length = Number(query.get('max-keys') ?? 1_000)
    const page = objects.list(query.get('prefix') ?? '', query.get('continuation-token') ?? query.get('start-after') ?? '', length)
    const items = page.map(({ name, bytes }) => `<Contents><Key>${name}</Key><Size>${bytes}</Size></Contents>`).join('')
    const next = `<IsTruncated>true</IsTruncated><NextContinuationToken>${page.at(-1)?.name}</NextContinuationToken>`
    return `<ListBucketResult>${page.length === length ? next : ''}${items}</ListBucketResult>`
  }
  const answer = (request: IncomingMessage, body: Buffer): readonly [number, string | Uint8Array] => {
    const { pathname, searchParams } = new URL(request.url!, 'http://127.0.0.1')
    const refusal = refuse(request, body)
    if (refusal !== false) return [refusal[0], `<Code>${refusal[1]}</Code>`]
    if (!pathname.startsWith(root)) return [200, '<ListAllMyBucketsResult/>']
    const name = pathname.slice(root.length + 1)
    if (name === '') return [200, list(searchParams)]
    if (request.method === 'GET') return objects.has(name) ? [200, objects.get(name)] : [404, '<Code>NoSuchKey</Code>']
    if (request.method === 'PUT') objects.put(name, body)
    else objects.delete(name)
    return [200, '']
  }
  const server = createServer((request, response) => {
    buffer(request)
      .then((body) => answer(request, body))
      .then(
        ([status, body]) => response.writeHead(status).end(body),
        () => response.destroy(),
      )
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const origin = `http://127.0.0.1:${(server.address() as AddressInfo).port}`
  return { objects, origin, url: origin + root, close: () => server.close().closeAllConnections() }
}
