import { indexedDbStorage } from 'rxraft/sinks'

/* What a storage in IndexedDB promises, in a browser and in a copy of IndexedDB for Node. */

let made = 0
/** A name that no other database has. */
export const database = () => `test ${++made}`

/** The next value that any table gets fails as on a full disk. */
const failNextWrite = () => {
  const { put } = IDBObjectStore.prototype
  IDBObjectStore.prototype.put = () => {
    IDBObjectStore.prototype.put = put
    throw new DOMException('There is no room.', 'QuotaExceededError')
  }
}

const answerOf = (request) =>
  new Promise((resolve, reject) => {
    request.onsuccess = () => resolve(request.result)
    request.onerror = () => reject(request.error)
  })

/** Makes a database of this version, or raises it to that. */
export const makeAs = async (name, version) => (await answerOf(indexedDB.open(name, version))).close()

/** Changes the record at `place`. */
export const edit = async (name, place, change) => {
  const open = await answerOf(indexedDB.open(name))
  const records = open.transaction('records', 'readwrite').objectStore('records')
  const changed = change(await answerOf(records.get(place)))
  await answerOf(changed === undefined ? records.delete(place) : records.put(changed, place))
  open.close()
}

const flipped = (record) => {
  record[record.length - 1] ^= 1
  return record
}

export const inIndexedDb = (cluster) => ({
  make: () => ({ storage: indexedDbStorage(database(), cluster) }),
  hasIncarnation: true,
  limitMs: 25_000,
  survivesPowerLoss: false, // It asks the browser for that. A page cannot take the power away.
  failing: () => ({ storage: indexedDbStorage(database(), cluster), failNextWrite }),
  damaged: () => {
    const name = database()
    return { storage: indexedDbStorage(name, cluster), damage: () => edit(name, 'entry 0000000000000002', flipped) }
  },
})
