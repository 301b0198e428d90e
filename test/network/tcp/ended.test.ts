import { afterEach, describe, expect, it } from '@jest/globals'
import { closeAll, nowhere, pair, type Peer, start } from './cluster.js'

afterEach(closeAll)

const toldOf = ({ events }: Peer): ReadonlyArray<unknown> => events.filter(({ _tag }) => _tag === 'Ended')

describe('the end of a peer’s process', () => {
  it('is reported once both connections have closed and its port refuses calls, and once only', async () => {
    const [n1, n2] = await pair()
    n2.stop()
    await n1.event('Ended')
    await n1.metrics(({ peers }) => peers[0]!.attempts > 5)
    expect(toldOf(n1)).toEqual([{ _tag: 'Ended', peer: 'n2' }])
  })

  it('is not notified of a server that was never there', async () => {
    const n1 = await start('n1', { n2: nowhere })
    await n1.metrics(({ peers }) => peers[0]!.attempts > 5)
    expect(toldOf(n1)).toEqual([])
  })
})
