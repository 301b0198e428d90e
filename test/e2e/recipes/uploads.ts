import type { AwsClient } from 'aws4fetch'
import { decline, slice, type StateOf, type Store, table } from 'rxraft/store'
import { z } from 'zod'

const hour = 3_600_000
const Size = z.int().min(1).max(100_000_000)

export const files = slice({
  name: 'files',
  initial: table<{ owner: string | null; removeAt: number | null }>().index('removeAt'),
  reducers: (reducer) => ({
    begun: reducer(
      z.object({ id: z.string(), removeAt: z.number() }),
      (rows, { id, removeAt }, { user }) => rows.set(id, { owner: user, removeAt }),
      { internal: true },
    ),
    kept: reducer(
      z.string(),
      (rows, id, { user, now }) => {
        const file = rows.get(id)
        if (file?.owner !== user) return decline('not yours')
        if (file.removeAt !== null && now > file.removeAt - hour) return decline('too late')
        return void (file.removeAt = null)
      },
      { internal: true },
    ),
    removed: reducer(z.string(), (rows, id) => void rows.delete(id), { internal: true }),
  }),
})

type FileStore = Store<StateOf<{ files: typeof files }>>

export const uploads = (store: FileStore, s3: AwsClient, folder: string) => {
  const urlOf = (id: string) => `${folder}/${z.uuid().parse(id)}`
  const as = (user: string) => ({ user, signal: AbortSignal.timeout(5_000) })
  return {
    begin: async (user: string, bytes: number) => {
      const headers = { 'content-length': String(Size.parse(bytes)) }
      const id = crypto.randomUUID()
      await store.dispatch(files.begun({ id, removeAt: Date.now() + 24 * hour }), as(user)).result()
      const request = { method: 'PUT', headers, aws: { signQuery: true, allHeaders: true } }
      return { id, url: (await s3.sign(`${urlOf(id)}?X-Amz-Expires=900`, request)).url }
    },
    confirm: async (user: string, id: string) => {
      const { ok, status } = await s3.fetch(urlOf(id), { method: 'HEAD' })
      if (!ok) throw new Error(`The bucket answers ${status}. Upload the file first.`)
      await store.dispatch(files.kept(id), as(user)).result()
    },
    cleanUp$: store.due('remove files', {
      rows: (state) => state.files,
      at: 'removeAt',
      work: async ({ id }) => {
        const { ok, status } = await s3.fetch(urlOf(id), { method: 'DELETE' })
        if (!ok && status !== 404) throw new Error(`The bucket answers ${status} to a delete.`)
        return files.removed(id)
      },
    }),
  }
}
