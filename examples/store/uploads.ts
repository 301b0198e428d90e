// Keeps files in a bucket, with one row for each. For browsers, the bucket's CORS rules must allow
// PUT from your site.
// Run: AWS_ACCESS_KEY_ID=… AWS_SECRET_ACCESS_KEY=… node uploads.ts FOLDER_URL FILE
import { readFile } from 'node:fs/promises'
import { AwsClient } from 'aws4fetch'
import { memoryNetwork, memoryStorage } from 'rxraft'
import { createStore, decline, slice, type StateOf, type Store, table } from 'rxraft/store'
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
        // The last hour is too late, so that a confirmation cannot race with the deletion.
        if (file.removeAt !== null && now > file.removeAt - hour) return decline('too late')
        return void (file.removeAt = null)
      },
      { internal: true },
    ),
    removed: reducer(z.string(), (rows, id) => void rows.delete(id), { internal: true }),
  }),
})

type FileStore = Store<StateOf<{ files: typeof files }>>

/**
 * Call it on each replica, and subscribe to `cleanUp$`. Your routes call `begin` and `confirm`.
 * The reducers are `internal`, so a web page cannot skip those routes.
 */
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

if (import.meta.main) {
  const [folder, file] = process.argv.slice(2)
  const { AWS_ACCESS_KEY_ID: accessKeyId, AWS_SECRET_ACCESS_KEY: secretAccessKey } = process.env
  if (!folder || !file) throw new Error('Give FOLDER_URL and FILE.')
  if (!accessKeyId || !secretAccessKey) throw new Error('Set the two variables of the access key.')
  await using store = createStore({
    id: 'n1',
    network: memoryNetwork().join('n1'),
    storage: memoryStorage(['n1']),
    slices: { files },
  })
  store.start()
  const s3 = new AwsClient({ accessKeyId, secretAccessKey, service: 's3' })
  const { begin, confirm } = uploads(store, s3, folder)
  const body = await readFile(file)
  const { id, url } = await begin('ann', body.length)
  await fetch(url, { method: 'PUT', body }) // A browser does this step.
  await confirm('ann', id)
  console.log(id)
}
