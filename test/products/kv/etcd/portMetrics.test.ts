import { expect, it } from '@jest/globals'
import { Subscription } from 'rxjs'
import { httpCluster } from '../rest/httpCluster.js'
import { listen } from './listen.js'

it('the clients of etcd are in the metrics of their server', async () => {
  const lifetime = new Subscription()
  const cluster = await httpCluster({}, { keepsLeader: true })
  const leader = await cluster.leader()
  const { port } = await listen({ server: cluster.servers.get(leader)!, port: 0 }, lifetime)
  const post = (path: string, body: object) => fetch(`http://127.0.0.1:${port}/v3/${path}`, { method: 'POST', body: JSON.stringify(body) })
  for (const key of ['YQ==', 'Yg==', '']) await (await post('kv/put', { key })).text()
  const watch = await post('watch', { create_request: { key: 'YQ==' } })
  const { text } = await cluster.ask(leader, { path: '/metrics' })
  await watch.body!.cancel()
  lifetime.unsubscribe()
  cluster.close()
  expect(text.split('\n')).toEqual(
    expect.arrayContaining([
      'rxraft_etcd_calls_total{method="Put",code="OK"} 2',
      'rxraft_etcd_calls_total{method="Put",code="InvalidArgument"} 1',
      'rxraft_etcd_call_duration_seconds_count{method="Put"} 3',
      'rxraft_etcd_calls 1',
      'rxraft_etcd_watches 1',
    ]),
  )
  expect(text).toMatch(/^rxraft_etcd_connections [1-4]$/m)
})
