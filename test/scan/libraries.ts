import { type } from 'arktype'
import * as t from 'io-ts'
import * as v from 'valibot'
import { z } from 'zod'

/** A field of a row: required, optional, or with a default that may differ from run to run. */
export type Field = 'required' | 'optional' | (() => string)
export type Fields = Readonly<Record<string, Field>>
/** What a schema does with a field that it does not know. */
export type Others = 'strips' | 'keeps' | 'refuses'

/** Each library that the manual names. All fields are strings. */
export interface Library {
  readonly name: string
  readonly row: (fields: Fields, others?: Others) => never
  /** `{ rows: Row[] }` */
  readonly rows: (row: never) => never
}

const each = <A>(fields: Fields, make: (field: Field) => A) =>
  Object.fromEntries(Object.entries(fields).map(([key, field]) => [key, make(field)]))

const withFallback = (make: () => string) =>
  new t.Type('string', t.string.is, (u, c) => (u === undefined ? t.success(make()) : t.string.validate(u, c)), t.identity)

export const libraries: ReadonlyArray<Library> = [
  {
    name: 'zod',
    row: (fields, others = 'strips') =>
      ({ strips: z.object, keeps: z.looseObject, refuses: z.strictObject })[others](
        each(fields, (field) =>
          field === 'required' ? z.string() : field === 'optional' ? z.string().optional() : z.string().default(field),
        ),
      ) as never,
    rows: (row) => z.object({ rows: z.array(row) }) as never,
  },
  {
    name: 'valibot',
    row: (fields, others = 'strips') =>
      (({ strips: v.object, keeps: v.looseObject, refuses: v.strictObject }) as Record<Others, (fields: never) => unknown>)[others](
        each(fields, (field) =>
          field === 'required' ? v.string() : v.optional(v.string(), field === 'optional' ? undefined : field),
        ) as never,
      ) as never,
    rows: (row) => v.object({ rows: v.array(row) }) as never,
  },
  {
    name: 'arktype',
    row: (fields, others = 'strips') =>
      type({
        ...each(fields, (field) => (field === 'required' ? 'string' : field === 'optional' ? 'string?' : ['string', '=', field])),
        '+': { strips: 'delete', keeps: 'ignore', refuses: 'reject' }[others],
      } as never) as never,
    rows: (row) => type({ rows: [row, '[]'] } as never) as never,
  },
  {
    name: 'io-ts',
    row: (fields, others = 'strips') => {
      const optional = Object.keys(fields).filter((key) => fields[key] === 'optional')
      const required = Object.fromEntries(Object.entries(fields).filter(([key]) => !optional.includes(key)))
      const row = t.intersection([
        t.type(each(required, (field) => (typeof field === 'function' ? withFallback(field) : t.string))),
        t.partial(Object.fromEntries(optional.map((key) => [key, t.string]))),
      ])
      return (others === 'keeps' ? row : t.exact(row)) as never
    },
    rows: (row) => t.type({ rows: t.array(row) }) as never,
  },
]
