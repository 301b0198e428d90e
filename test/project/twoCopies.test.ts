import { expect, it, jest } from '@jest/globals'

/* Next.js bundles a package once for each route. */

const load = async () => {
  jest.resetModules()
  const values: [string, unknown][] = []
  for (const entry of ['index', 'node', 'store', 'kv', 'ws', 'testing'])
    values.push(...Object.entries((await import(`../../streams/${entry}.js`)) as object))
  const errors = new Map(
    values.filter((entry): entry is [string, ErrorConstructor] => (entry[1] as ErrorConstructor).prototype instanceof Error),
  )
  return { errors, backpressure: await import('../../streams/base/rx/backpressure.js') }
}
const [first, second] = [await load(), await load()]

it('each public class of errors recognises the errors of its other copy, and no others', () => {
  expect(first.errors.size).toBeGreaterThan(15)
  for (const [name, own] of first.errors) {
    expect(second.errors.get(name)).not.toBe(own)
    const error = Object.create(second.errors.get(name)!.prototype) as object
    expect([...first.errors].filter(([, one]) => error instanceof one).map(([found]) => found)).toEqual([name])
  }
})

it('a consumer finds the valve of a source of the other copy', () => {
  const valve = { pause: () => () => undefined }
  let found
  first.backpressure.emitWithValve(valve, { next: () => (found = second.backpressure.currentValve()) }, 1)
  expect(found).toBe(valve)
})
