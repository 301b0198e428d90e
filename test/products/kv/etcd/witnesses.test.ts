import { expect, it } from '@jest/globals'
import { concat, NEVER, of } from 'rxjs'
import { event, keyValue } from '../../../../streams/products/kv/etcd/messages/kv.js'
import { watchResponse } from '../../../../streams/products/kv/etcd/messages/watch.js'
import type { EtcdPorts } from '../../../harnesses/cluster/etcd/ports.js'
import { Watcher } from '../../../harnesses/cluster/etcd/watcher.js'

/* What `npm run harness -- cluster --protocol etcd` notices. */

const toldAt = (modRevision: number) => ({ ...event.absent, kv: { ...keyValue.absent, key: Buffer.from('a'), modRevision } })

it.each([
  [[2, 3, 4], []],
  [[2, 4], ['a watch told revision 4 after 2']],
  [[2, 3, 3], ['a watch told revision 3 after 3']],
])('a watch that tells the revisions %j', (revisions, violations) => {
  const response = watchResponse.encode({ ...watchResponse.absent, events: revisions.map(toldAt) })
  const ports = { at: () => ({ call: () => concat(of(response), NEVER) }) } as unknown as EtcdPorts
  const watcher = new Watcher(
    ports,
    () => 'http://127.0.0.1:1',
    () => undefined,
  )
  watcher.end()
  expect(watcher.violations).toEqual(violations)
})
