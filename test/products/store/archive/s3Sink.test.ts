import { afterEach, expect, it, jest } from '@jest/globals'
import { createHash, randomBytes } from 'node:crypto'
import { listHistories, s3Sink } from '../../../../streams/node.js'
import { type Refuse, serveMockBucket } from './mockBucket.js'
import { filler, steadyNames } from './sortedObjects.js'

const credentials = { accessKeyId: 'dummy-id', secretAccessKey: 'dummy-secret' }
let close: () => void

/** Each request goes to the mock on loopback, whatever host its URL names. */
const serve = async (refuse?: Refuse, root?: string) => {
  const bucket = await serveMockBucket(refuse, root)
  const realFetch = fetch
  const requests = jest.spyOn(globalThis, 'fetch').mockImplementation((url, init) => {
    const { pathname, search } = url as URL
    return realFetch(bucket.origin + pathname + search, init)
  })
  close = bucket.close
  return { ...bucket, requests, sink: s3Sink({ url: `${bucket.origin}/shop`, credentials }) }
}
afterEach(() => {
  jest.restoreAllMocks()
  close()
})

it.each([
  ['s3.localhost/shop/app', '/shop', 'app/a'],
  ['api.s3.localhost/shop/app', '/shop', 'app/a'],
  ['shop.s3.localhost/app', '', 'app/a'],
  ['shop.storage.localhost/app/more', '', 'app/more/a'],
  ['shop.storage.localhost', '', 'a'],
])('finds the bucket in %s, and remembers it', async (place, root, key) => {
  const { objects, requests } = await serve(undefined, root)
  const sink = s3Sink({ url: `http://${place}`, credentials })
  await sink.put('a', filler)
  expect([objects.names, await sink.list('', '')]).toEqual([[key], [{ name: 'a', bytes: 1 }]])
  requests.mockClear()
  await sink.list('', '')
  expect(requests).toHaveBeenCalledTimes(1)
})

it.each(['us-east-1', 'garden'])('finds the region %s, whether or not it is given AWS_REGION, as by the command', async (region) => {
  const { url } = await serve(({ headers }) => !headers.authorization!.includes(`/${region}/`) && [400, 'AuthorizationHeaderMalformed'])
  jest.replaceProperty(process, 'env', { AWS_REGION: 'garden' })
  for (const given of [undefined, 'garden']) expect(await s3Sink({ url, credentials, region: given }).list('', '')).toEqual([])
})

it.each([
  [10, 0],
  [1_000_000, 16],
])('uploads %i bytes with their length and checksum, and reports progress', async (length, reports) => {
  const { sink } = await serve(({ method, headers }, body) => {
    const isDescribed =
      headers['content-md5'] === createHash('md5').update(body).digest('base64') && headers['content-length'] === `${length}`
    return method === 'PUT' && !isDescribed && [400, 'InvalidRequest']
  })
  const bytes = randomBytes(length)
  const onProgress = jest.fn()
  await sink.put('a', bytes, { onProgress })
  expect(onProgress).toHaveBeenCalledTimes(reports)
  expect(bytes.equals(await sink.get('a', { onProgress }))).toBe(true)
  expect(onProgress).toHaveBeenLastCalledWith(length)
})

it('ends a listing at its limit, and repeats only the page that has failed', async () => {
  let count = 0
  const { sink, objects } = await serve(() => ++count === 2 && [503, 'SlowDown'])
  objects.fill(steadyNames('h', 5_000, () => 0))
  expect([await sink.list('', '', { limit: 2_000 }), count]).toEqual([objects.list('', '', 2_000), 3])
})

it('is not asked for a minute if it refuses the key', async () => {
  const { sink } = await serve(() => [403, 'InvalidAccessKeyId'])
  await expect(listHistories(sink)).rejects.toThrow('InvalidAccessKeyId')
})
