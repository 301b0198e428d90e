import { readFileSync } from 'node:fs'
import { expect, it } from '@jest/globals'

const read = (path: string): string => readFileSync(new URL(`../../${path}`, import.meta.url), 'utf8')
const { paths } = JSON.parse(read('docs/openapi.json')) as { readonly paths: Readonly<Record<string, object>> }

/** `GET /v1/kv/KEY`, as the page on HTTP names it. */
const described = Object.entries(paths).flatMap(([path, methods]) =>
  Object.keys(methods)
    .filter((name) => name !== 'parameters')
    .map((method) => `${method.toUpperCase()} ${path.replaceAll(/\{(\w+)\}/g, (_, name: string) => name.toUpperCase())}`),
)

it('docs/kv/http.md has every route of docs/openapi.json, and no other', () => {
  const named = [...read('docs/kv/http.md').matchAll(/`((?:GET|PUT|POST|DELETE) \/\w[^`?]*)/g)].map(([, route]) => route!)
  expect([...new Set(named)].sort()).toEqual([...described].sort())
})
