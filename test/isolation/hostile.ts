import { seeded } from '../../streams/testing/random.js'

export const raise = (thrown: unknown): never => {
  throw thrown
}

const fail = (): never => raise(revoked())

const revoked = (): object => {
  const { proxy, revoke } = Proxy.revocable({}, {})
  revoke()
  return proxy
}

export const nested = (levels: number): unknown => Array.from({ length: levels }).reduce((inner) => [inner], 0)

const withGetter = (object: object, key: PropertyKey, get: () => unknown) =>
  Object.defineProperty(object, key, { get, enumerable: true, configurable: true })

/** Each makes a value. `draft` is what the user's function has got. */
const leaves: Record<string, (draft: unknown) => unknown> = {
  undefined: () => undefined,
  null: () => null,
  bigint: () => 1n,
  symbol: () => Symbol('s'),
  NaN: () => NaN,
  function: () => fail,
  surrogate: () => '\ud800',
  bare: (): unknown => Object.create(null),
  revoked,
  trapping: () => new Proxy({}, new Proxy({}, { get: () => fail })),
  draft: (draft) => draft,
  rejection: () => Object.assign(Promise.resolve(), { toString: fail }),
  deep: () => nested(3_000),
  deeper: () => nested(20_000),
  cycle: () => {
    const cycle: Record<string, unknown> = {}
    return Object.assign(cycle, { left: cycle })
  },
  lateGetter: () => {
    let reads = 0
    return withGetter({}, 'late', () => (++reads > 4 ? fail() : 1))
  },
  lazyError: (draft) => withGetter(new Error(), 'message', () => JSON.stringify(draft)),
  ...Object.fromEntries(
    ['message', 'stack', 'name', 'cause', 'toJSON', 'toString', Symbol.toStringTag, Symbol.toPrimitive].map((key) => [
      `error with a throwing ${String(key)}`,
      () => withGetter(new Error('x'), key, fail),
    ]),
  ),
}

const wrappers: Record<string, (part: unknown) => unknown> = {
  field: (part) => ({ part }),
  item: (part) => [part],
  frozen: (part) => Object.freeze({ part }),
  getter: (part) => withGetter({}, 'part', () => part),
  message: (part) => Object.assign(new Error(), { message: part }),
  cause: (part) => new Error('x', { cause: part }),
}

export interface Hostile {
  readonly name: string
  readonly make: (draft?: unknown) => never
}

const random = seeded(Number(process.env['SEED'] ?? 1))
const pick = (choices: object): string => Object.keys(choices)[Math.floor(random() * Object.keys(choices).length)]!

const hostile = (leaf: string, ...path: string[]): Hostile => ({
  name: [leaf, ...path].join(' in '),
  make: (draft) => path.reduce((part, wrapper) => wrappers[wrapper]!(part), leaves[leaf]!(draft)) as never,
})

/** Each leaf alone, and each wrapper around a leaf that the seed chooses. Half of those get a second wrapper. */
const hostileValues = (): ReadonlyArray<Hostile> => [
  ...Object.keys(leaves).map((leaf) => hostile(leaf)),
  ...Object.keys(wrappers).map((wrapper) => hostile(pick(leaves), wrapper, ...(random() < 0.5 ? [] : [pick(wrappers)]))),
]

/** The user's code, which misbehaves at one place at a time. Elsewhere `at` returns the usual value. */
export const saboteur = (place: string, how: 'throws' | 'returns') => {
  const self = {
    values: hostileValues(),
    value: null as Hostile | null,
    hits: 0,
    at: <T>(here: string, usual: T, draft?: unknown): T => {
      if (here !== place || self.value === null) return usual
      self.hits++
      if (how === 'returns') return self.value.make(draft)
      return raise(self.value.make(draft))
    },
  }
  return self
}

export const placesAndWays = (...places: string[]) => places.flatMap((place) => [[place, 'throws'] as const, [place, 'returns'] as const])
