import type { IncomingMessage } from 'node:http'
import { createInterface } from 'node:readline'
import { defer, finalize, from, map, mergeMap, type Observable } from 'rxjs'
import { tell } from '../../../bench/report.js'
import { type ApiServer, call, open } from './apiServer.js'
import type { Change, WatchEvent, Write } from './history.js'

/* A client of Kubernetes. Its objects are ConfigMaps with one value. */

interface ConfigMap {
  readonly metadata: { readonly name: string; readonly resourceVersion: string }
  readonly data: { readonly value: string }
}

const collection = '/api/v1/namespaces/load/configmaps'

/** Makes the namespace of the objects, and gives a revision from before all of them. */
export const prepare = async (api: ApiServer): Promise<string> => {
  await call(api, 'POST', '/api/v1/namespaces', { metadata: { name: 'load' } })
  return (JSON.parse(await call(api, 'GET', collection)) as Pick<ConfigMap, 'metadata'>).metadata.resourceVersion
}

export const list = async (api: ApiServer): Promise<ReadonlyArray<Change>> => {
  const { items } = JSON.parse(await call(api, 'GET', collection)) as { readonly items: ReadonlyArray<ConfigMap> }
  return items.map(({ metadata, data }) => ({ name: metadata.name, value: data.value }))
}

/** Creates an object, and gives it one value after another. It stops at the first write that fails. */
export async function* write(api: ApiServer, name: string, values: ReadonlyArray<Change['value']>): AsyncIterable<Write> {
  for (const [i, value] of values.entries()) {
    const object = { metadata: { name }, data: { value } }
    try {
      if (i === 0) await call(api, 'POST', collection, object)
      else if (value === null) await call(api, 'DELETE', `${collection}/${name}`)
      else await call(api, 'PUT', `${collection}/${name}`, object)
    } catch (error) {
      tell(`a write of ${name} has failed: ${String(error).trim()}`)
      yield { name, value, isAcknowledged: false }
      return
    }
    yield { name, value, isAcknowledged: true }
  }
}

const linesOf = (response: IncomingMessage): Observable<string> => {
  const lines = createInterface({ input: response })
  return from(lines).pipe(
    finalize(() => {
      lines.close()
      response.destroy()
    }),
  )
}

/** The changes after a revision, over one connection. It never resumes or lists again, which would hide a gap. */
export const watch = (api: ApiServer, revision: string): Observable<WatchEvent> =>
  defer(() => open(api, { path: `${collection}?watch=true&timeoutSeconds=86400&resourceVersion=${revision}` })).pipe(
    mergeMap(linesOf),
    map((line) => {
      const { type, object } = JSON.parse(line) as { readonly type: string; readonly object: ConfigMap }
      if (type === 'ERROR') throw new Error(`the watch has failed: ${line}`)
      const { name, resourceVersion } = object.metadata
      return { name, value: type === 'DELETED' ? null : object.data.value, revision: Number(resourceVersion) }
    }),
  )
