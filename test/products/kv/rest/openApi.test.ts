import { afterAll, beforeAll, describe, expect, it } from '@jest/globals'
import { Validator } from '@seriousme/openapi-schema-validator'
import { Ajv2020 } from 'ajv/dist/2020.js'
import { mkdtempSync, readFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { routes } from '../../../../streams/products/kv/rest/routes.js'
import { type Answer, type Ask, errorOf, httpCluster, type HttpCluster } from './httpCluster.js'

/* docs/openapi.json says what the server does, and nothing else. */

interface Parameter {
  readonly name: string
  readonly in: string
}
interface Operation {
  readonly operationId: string
  readonly parameters?: ReadonlyArray<Parameter | { readonly $ref: string }>
  readonly responses: Readonly<Record<string, { readonly headers?: object; readonly content?: Readonly<Record<string, object>> }>>
}

const url = new URL('../../../../docs/openapi.json', import.meta.url)
const document = JSON.parse(readFileSync(url, 'utf8')) as {
  readonly paths: Readonly<Record<string, Readonly<Record<string, Operation>>>>
  readonly components: { readonly parameters: Readonly<Record<string, Parameter>> }
}
const operations = Object.entries(document.paths).flatMap(([path, { parameters: _, ...methods }]) =>
  Object.entries(methods).map(([method, operation]) => ({ path, method, operation })),
)

let cluster: HttpCluster
let leader: string
beforeAll(async () => {
  // The validators below keep the servers of this process waiting.
  cluster = await httpCluster({ steps: mkdtempSync(join(tmpdir(), 'rxraft-steps-')) }, { electionTimeoutMs: { min: 2_000, max: 3_000 } })
  leader = await cluster.leader()
})
afterAll(() => cluster.close())

const lease = '00000000000000a1'
const asText = (json: object): string => JSON.stringify(json)
const put = { type: 'put', key: 'a', text: '1' }

/** Requests that succeed, in this order, for each operation of the document. */
const requests: Readonly<Record<string, ReadonlyArray<() => Partial<Ask>>>> = {
  grantLease: [() => ({ path: `/v1/leases/${lease}?ttlMs=60000` })],
  renewLease: [() => ({ path: `/v1/leases/${lease}` })],
  put: [() => ({ path: `/v1/kv/a?lease=${lease}`, body: 'x' })],
  append: [() => ({ path: '/v1/kv/a/append', body: 'y' })],
  get: [() => ({ path: '/v1/kv/a?consistency=linearizable' })],
  txn: [
    () => ({
      body: asText({
        if: [{ key: 'a', exists: true }],
        then: [put, { type: 'get', key: 'a' }, { type: 'get', key: 'b' }, { type: 'range', prefix: '' }, { type: 'delete', key: 'a' }],
      }),
    }),
    () => ({ body: asText({ then: [put, { type: 'put', keyBase64: '/w==', value: '/w==', lease }] }) }),
  ],
  range: [() => ({ path: '/v1/kv?prefix=&start=&limit=9&consistency=stale' })],
  changeAuth: [
    () => ({ body: asText({ type: 'addRole', name: 'reader' }) }),
    () => ({ body: asText({ type: 'grantPermission', role: 'reader', may: 'read', prefix: 'a/' }) }),
    () => ({ body: asText({ type: 'addUser', name: 'ann' }) }),
  ],
  users: [() => ({ path: '/v1/users?name=ann' })],
  showLease: [() => ({ path: `/v1/leases/${lease}` })],
  revokeLease: [() => ({ path: `/v1/leases/${lease}` })],
  delete: [() => ({ path: '/v1/kv/a' })],
}
/** Their answers have no end, are not for people, or need shards. Other tests read them. */
const readElsewhere = ['watch', 'dashboard', 'batch', 'changeMembers', 'logIn', 'parts', 'shards', 'changeShards']

const answerTo = async ({ path, method }: { path: string; method: string }, request: Partial<Ask>): Promise<Answer> =>
  cluster.ask(leader, { method: method.toUpperCase(), path, ...request })

const schemas = new Ajv2020({ strict: false }).addSchema(document, 'openapi')
/** What a schema of the document finds in a text: null if it fits. */
const faultsIn = (text: string, ...path: ReadonlyArray<string>): unknown => {
  const pointer = path.map((part) => encodeURIComponent(part.replaceAll('~', '~0').replaceAll('/', '~1'))).join('/')
  const validate = schemas.getSchema(`openapi#/${pointer}`)!
  return validate(JSON.parse(text)) === true ? null : { text, errors: validate.errors }
}

describe('docs/openapi.json', () => {
  it('is a document of OpenAPI 3.1', async () => {
    const validator = new Validator()
    expect(await validator.validate(document)).toEqual({ valid: true })
    expect(validator.version).toBe('3.1')
    expect(await new Validator().validate({ ...document, paths: 7 })).toMatchObject({ valid: false })
  })

  const byName = new Map(operations.map((one) => [one.operation.operationId, one]))
  const inOrder = [...new Set([...Object.keys(requests), ...byName.keys()])].filter((name) => !readElsewhere.includes(name))
  it.each(inOrder)('describes what %s answers', async (name) => {
    const { path, method, operation } = byName.get(name)!
    for (const request of requests[name] ?? [() => ({})]) {
      const { status, headers, text } = await answerTo({ path, method }, request())
      expect({ status, text }).toMatchObject({ status: 200 })
      const { content = {}, headers: declared = {} } = operation.responses['200']!
      const type = headers['content-type']?.split(';')[0] ?? ''
      expect(Object.keys(content)).toContain(type)
      for (const header of Object.keys(declared).filter((one) => one !== 'rxraft-lease')) expect(headers).toHaveProperty([header])
      if (type !== 'application/json') continue
      expect(faultsIn(text, 'paths', path, method, 'responses', '200', 'content', type, 'schema')).toBeNull()
    }
  })

  it.each(Object.keys(document.paths))('names every method of %s', async (path) => {
    const refused = await cluster.ask(leader, { method: 'PATCH', path: path.replace('{lease}', lease) })
    const methods = Object.keys(document.paths[path]!).filter((method) => method !== 'parameters')
    expect(refused.status).toBe(405)
    const allowed = (refused.headers.allow ?? '').toLowerCase().split(', ')
    expect(allowed.filter((method) => method !== 'head').sort()).toEqual(methods.sort())
    expect(faultsIn(refused.text, 'components', 'schemas', 'Problem')).toBeNull()
  })

  it('names every parameter of a query', async () => {
    for (const { path, method, operation } of operations) {
      const parameters = (operation.parameters ?? []).map((one) =>
        '$ref' in one ? document.components.parameters[one.$ref.split('/').at(-1)!]! : one,
      )
      const inQuery = parameters.filter((one) => one.in === 'query').map(({ name }) => name)
      if (inQuery.length === 0) continue
      const answer = await answerTo({ path: `${path.replace('{lease}', lease).replace('{key}', 'a')}?nonsense=1`, method }, {})
      expect(errorOf(answer).message).toBe(`The query has a parameter that is not known here: give ${[...inQuery, 'none'].join(' or ')}.`)
    }
  })
})

it('every route of the server stands there, and no other', () => {
  const named = (path: string): string => path.replace('/kv/*', '/kv/{key}').replace('/leases/*', '/leases/{lease}')
  const served = routes.filter(({ path }) => !/^\/($|main|LICENSES)/.test(path)).map(({ method, path }) => `${method} ${named(path)}`)
  expect(operations.map(({ method, path }) => `${method.toUpperCase()} ${path}`).sort()).toEqual(served.sort())
})
