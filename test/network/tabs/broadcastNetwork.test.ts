import { describe, expect, it } from '@jest/globals'
import { from, NEVER, of } from 'rxjs'
import { broadcastNetwork } from '../../../streams/network/tabs/broadcastNetwork.js'
import { freeName, freeNameIn } from '../../../streams/network/tabs/freeName.js'
import { networkConformance } from '../../../streams/testing/conformance/networkConformance.js'
import { lockAsBrowsersDo } from '../../base/browser/locks.js'

const locks = lockAsBrowsersDo()
const cluster = ['n1', 'n2', 'n3']
let sites = 0

describe('broadcastNetwork', () => {
  networkConformance(it, {
    make: () => {
      const site = `site ${++sites}`
      return { join: (id) => broadcastNetwork({ id, site, peers: cluster.filter((peer) => peer !== id) }) }
    },
    keepsOrder: true,
    deliversAll: true,
    deliversOnce: true,
    tellsUnreachable: true,
    tellsIncarnations: true,
    provesSenders: true,
    limitMs: 20_000,
  })

  it('gives a name to one tab at a time', async () => {
    const release = locks.take('rxraft shop server n1')
    const failure = new Promise((_, reject) =>
      from(broadcastNetwork({ id: 'n1', site: 'shop', peers: [] })(NEVER)).subscribe({ error: reject }),
    )
    await expect(failure).rejects.toMatchObject({ _tag: 'AddressInUse' })
    release()
  })
})

describe('freeName', () => {
  const taken = (): Promise<string | null> =>
    new Promise((resolve, reject) =>
      freeName('site', ['n1', 'n2']).subscribe({ next: resolve, error: reject, complete: () => resolve(null) }),
    )

  it('gives each tab another name, until there is none', async () => {
    expect([await taken(), await taken(), await taken()]).toEqual(['n1', 'n2', null])
  })

  it('is an error in a page that cannot hold names', () => {
    const errors: unknown[] = []
    freeNameIn(() => of('missing'), ['n1']).subscribe({ error: (error: unknown) => errors.push(error) })
    expect(errors).toEqual([{ _tag: 'NetworkFailed', message: expect.stringContaining('cannot hold the name n1') }])
  })

  it('is held until its tab leaves', () => {
    const seen: string[] = []
    const holding = freeNameIn(() => of('held'), ['n1', 'n2']).subscribe({
      next: (name) => seen.push(name),
      complete: () => seen.push('over'),
    })
    expect([seen, holding.closed]).toEqual([['n1'], false])
  })
})
