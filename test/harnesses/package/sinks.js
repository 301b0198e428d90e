import * as index from 'rxraft'
import { broadcastNetwork, freeName, indexedDbStorage, messagePortNetwork } from 'rxraft/sinks'
import { networkConformance, storageConformance } from 'rxraft/testing'
import { NEVER } from 'rxjs'
import { agree } from './agree.cjs'
import { database, inIndexedDb } from './indexedDb.js'

/* The sinks that need a browser keep the promises that they declare (docs/sinks.md). */

const cluster = ['n1', 'n2', 'n3']
const storage = inIndexedDb(cluster)

const network = {
  make: () => {
    const [a, b, c] = [new MessageChannel(), new MessageChannel(), new MessageChannel()]
    const peers = { n1: { n2: a.port1, n3: b.port1 }, n2: { n1: a.port2, n3: c.port1 }, n3: { n1: b.port2, n2: c.port2 } }
    return { join: (id) => messagePortNetwork({ id, peers: peers[id] }) }
  },
  keepsOrder: true,
  deliversAll: true,
  deliversOnce: true,
  tellsUnreachable: true,
  tellsIncarnations: true,
  provesSenders: true,
  limitMs: 20_000,
}

const tabs = {
  ...network,
  make: () => {
    const site = database()
    return { join: (id) => broadcastNetwork({ id, site, peers: cluster.filter((peer) => peer !== id) }) }
  },
}

/** Each tab gets a name of its own, and a name is free again when its tab has gone. */
const namesAreFree = async () => {
  const take = () =>
    new Promise((resolve, reject) => {
      const holding = freeName('site', ['n1', 'n2']).subscribe({
        next: (name) => resolve({ name, holding }),
        error: reject,
        complete: () => resolve({ name: null }),
      })
    })
  const [first, second, third] = [await take(), await take(), await take()]
  first.holding.unsubscribe()
  const names = [first, second, third, await take()].map(({ name }) => name)
  if (names.join() !== 'n1,n2,,n1') throw new Error(`the names of the tabs are ${names.join()}`)
}

/** A second tab with the name of the first one is refused. The storage of the first one may have the same name. */
const namesAreSingle = () =>
  new Promise((resolve, reject) => {
    const run = (error) => broadcastNetwork({ id: 'n1', site: 'one', peers: [] })(NEVER).subscribe({ error })
    const begin = () => {
      run(({ message }) => reject(new Error(message)))
      run(({ _tag }) => (_tag === 'AddressInUse' ? resolve() : reject(new Error(_tag))))
    }
    indexedDbStorage('one n1', cluster).open().subscribe({ next: begin, error: reject })
  })

/** The tests of a suite: sentences with functions. */
const testsOf = (suite, options) => {
  const tests = new Map()
  suite((sentence, test) => tests.set(sentence, test), options)
  return tests
}

/** A copy of the storage that never deletes an entry. The suite must notice it. */
const findsMistake = async () => {
  const { prototype } = IDBObjectStore
  const remove = prototype.delete
  prototype.delete = () => undefined
  const isFound = await testsOf(storageConformance, storage)
    .get('what was written is found after it was closed')()
    .then(
      () => false,
      () => true,
    )
  prototype.delete = remove
  if (!isFound) throw new Error('the suite does not see that entries are never deleted')
}

/** Rejects with the first sentence that does not hold. Then three servers use these sinks. */
export const keepPromises = async () => {
  for (const [sentence, test] of [
    ...testsOf(storageConformance, storage),
    ...testsOf(networkConformance, network),
    ...testsOf(networkConformance, tabs),
  ])
    await test().catch((error) => {
      throw new Error(`${sentence}: ${error.message ?? JSON.stringify(error)}`)
    })
  await findsMistake()
  await namesAreFree()
  await namesAreSingle()
  await agree({ ...index, memoryNetwork: network.make, memoryStorage: () => indexedDbStorage(database(), cluster) })
}
