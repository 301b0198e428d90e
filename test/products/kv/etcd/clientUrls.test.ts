import { expect, it } from '@jest/globals'
import { clientUrlsOf } from '../../../../streams/products/kv/etcd/clientUrls.js'

const http: Readonly<Record<string, string>> = { n1: 'http://10.0.0.1:7401', n2: 'http://10.0.0.2:7402', n3: 'https://[::1]:7403' }
const listening = { address: () => ({ port: 7601, address: '', family: '' }) }

const urls = (options: object, known = http): ReadonlyArray<string | null> => {
  const all = { server: { id: 'n1' }, clientUrls: {}, host: '127.0.0.1', port: 7601, tls: null, ...options }
  const urlOf = clientUrlsOf(all as unknown as Parameters<typeof clientUrlsOf>[0], { urlOf: (id) => known[id] ?? null }, listening)
  return ['n1', 'n2', 'n3', 'n4'].map(urlOf)
}

it.each<readonly [string, object, typeof http | undefined, ReadonlyArray<string | null>]>([
  ['beside those for HTTP, by default', {}, http, ['http://10.0.0.1:7601', 'http://10.0.0.2:7602', 'http://[::1]:7603', null]],
  ['where the operator says', { clientUrls: { n2: 'http://db' } }, http, ['http://10.0.0.1:7601', 'http://db', 'http://[::1]:7603', null]],
  ['behind TLS', { tls: {} }, http, ['https://10.0.0.1:7601', 'https://10.0.0.2:7602', 'https://[::1]:7603', null]],
  ['unknown, but for its own, if any port will do', { port: 0 }, http, ['http://10.0.0.1:7601', null, null, null]],
  ['unknown, but for its own, if it has no port for HTTP', {}, {}, ['http://127.0.0.1:7601', null, null, null]],
  ['unknown, if it listens everywhere', { host: '0.0.0.0', openClients: true }, {}, [null, null, null, null]],
])('the addresses for clients of etcd are %s', (_, options, known, expected) => {
  expect(urls(options, known)).toEqual(expected)
})
