import { expect, it } from '@jest/globals'
import { VirtualScheduler } from '../../../../streams/base/time/heapScheduler.js'
import { listInParallel } from '../../../../streams/products/store/archive/access.js'
import { memorySink } from '../../../../streams/products/store/archive/memorySink.js'
import { type ArchiveSink, takingLimit } from '../../../../streams/products/store/archive/sink.js'
import { SortedObjects, steadyNames } from './sortedObjects.js'

it('a parallel listing has each object once, and sixteen requests in flight at most', async () => {
  const objects = new SortedObjects().fill(['a.txt', ...['h', 'h-1'].flatMap((history) => [...steadyNames(history, 12_000, Number, 110)])])
  const requests = { open: 0, most: 0 }
  const list = takingLimit<ArchiveSink['list']>(async (prefix, after, options) => {
    requests.most = Math.max(requests.most, ++requests.open)
    await Promise.resolve()
    requests.open--
    return objects.list(prefix, after, options?.limit).reverse()
  })
  const listed = await listInParallel({ sink: { ...memorySink(), list }, scheduler: new VirtualScheduler() })
  expect(listed.map(({ name }) => name).sort()).toEqual(objects.names)
  expect(requests.most).toBe(16)
})
