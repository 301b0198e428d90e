import { createCipheriv, createDecipheriv, randomBytes } from 'node:crypto'
import { type ArchiveSink, openArchive, restoreReplica } from 'rxraft/node'

/** Each object begins with a nonce of 12 bytes and an authentication tag of 16. */
const headerBytes = 28

export const encrypted = (inner: ArchiveSink, key: Uint8Array): ArchiveSink => {
  if (key.length !== 32) throw new Error('The key of the archive must have 32 bytes.')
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

export const restore = async (sink: ArchiveSink, history: string, id: string, data: string) => {
  const archive = await openArchive(sink, { history })
  await restoreReplica(archive.backup({ latest: true }), { id, data })
}
