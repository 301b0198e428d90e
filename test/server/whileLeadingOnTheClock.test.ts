import { expect, it } from '@jest/globals'
import { count, lastValueFrom } from 'rxjs'
import { createRaft, memoryNetwork, memoryStorage, utf8 } from 'rxraft'

it('work that awaits a call gets its outcome, also if close() comes before the callback of the promise', async () => {
  const server = createRaft({ id: 'n1', network: memoryNetwork().join('n1'), storage: memoryStorage(['n1']), codec: utf8 })
  const claim = (): Promise<unknown> => {
    const proposal = server.propose('claim')
    proposal.subscribe({ complete: () => void server.close() })
    return proposal.result()
  }
  server.start()
  expect(await lastValueFrom(server.whileLeading(claim).pipe(count()))).toBe(1)
})
