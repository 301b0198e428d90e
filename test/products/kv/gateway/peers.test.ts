import { expect, it } from '@jest/globals'
import { either } from 'fp-ts'
import { NEVER } from 'rxjs'
import { peersOf } from '../../../../streams/products/kv/gateway/peers.js'
import { decodeQuestion } from '../../../../streams/products/kv/question.js'
import { VirtualScheduler } from '../../../../streams/base/time/heapScheduler.js'

it('a change has a name of its own, whichever port of the server took it', () => {
  const names = new Set()
  const ask = (_to: string, asked: Uint8Array) => {
    const question = decodeQuestion(asked)
    if (either.isRight(question) && question.right._tag === 'ChangeMembers') names.add(question.right.name)
    return NEVER
  }
  const ports = [1, 2].map(() => peersOf({ server: { id: 'n1', raft: { ask } } as never, scheduler: new VirtualScheduler() }))
  for (const port of ports) port.changeMembers('n2', { add: ['n4'] }, null)
  expect(names.size).toBe(2)
})
