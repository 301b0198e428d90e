// Encrypts an archive. As a program, it restores one replica from the latest moment of such an
// archive. For a bucket, use `s3Sink`.
// Run: ARCHIVE_KEY=… node encrypted.ts ARCHIVE_FOLDER n1 /var/lib/app/data
import { createCipheriv, createDecipheriv, randomBytes } from 'node:crypto'
import {
  type ArchiveSink,
  directorySink,
  listHistories,
  openArchive,
  restoreReplica,
} from 'rxraft/node'

/** Each object begins with a nonce of 12 bytes and an authentication tag of 16. */
const headerBytes = 28

export const encrypted = (inner: ArchiveSink, key: Uint8Array): ArchiveSink => {
  if (key.length !== 32) throw new Error('The key of the archive must have 32 bytes.')
  // A replica takes an unexpected length for a broken upload, so the list leaves the header out.
  const list: ArchiveSink['list'] = async (...args) => {
    const objects = await inner.list(...args)
    return objects.map(({ name, bytes }) => ({ name, bytes: Math.max(0, bytes - headerBytes) }))
  }
  return {
    put: (name, bytes, options) => {
      const nonce = randomBytes(12)
      const cipher = createCipheriv('aes-256-gcm', key, nonce).setAAD(Buffer.from(name))
      const body = [cipher.update(bytes), cipher.final()]
      return inner.put(name, Buffer.concat([nonce, cipher.getAuthTag(), ...body]), options)
    },
    get: async (name, options) => {
      const bytes = await inner.get(name, options)
      const nonce = bytes.subarray(0, 12)
      const cipher = createDecipheriv('aes-256-gcm', key, nonce, { authTagLength: 16 })
      cipher.setAAD(Buffer.from(name)).setAuthTag(bytes.subarray(12, headerBytes))
      return Buffer.concat([cipher.update(bytes.subarray(headerBytes)), cipher.final()])
    },
    list: Object.assign(list, { takesLimit: true }),
    delete: (name, options) => inner.delete(name, options),
  }
}

/** With a wrong key, this retries for a minute, and fails with "unable to authenticate data". */
export const restore = async (sink: ArchiveSink, history: string, id: string, data: string) => {
  const archive = await openArchive(sink, { history })
  await restoreReplica(archive.backup({ latest: true }), { id, data })
}

if (import.meta.main) {
  const [folder, id, data] = process.argv.slice(2)
  if (!folder || !id || !data) throw new Error('Give ARCHIVE_FOLDER, ID and DATA.')
  const key = Buffer.from(process.env['ARCHIVE_KEY'] ?? '', 'hex')
  const sink = encrypted(directorySink(folder), key)
  const latest = (await listHistories(sink)).at(-1)
  if (latest === undefined) throw new Error(`${folder} has no archive that this key can read.`)
  await restore(sink, latest.history, id, data)
}
