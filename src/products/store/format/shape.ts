/**
 * Type guards for the store's entries, snapshots and messages, under the names of io-ts. Their readers only ask whether
 * a value fits, so a page need not load the decoders, encoders and error reports of io-ts for them. Fields that a shape
 * does not name are allowed.
 */

/** A codec of io-ts is a shape too. */
export interface Shape<A> {
  readonly is: (value: unknown) => value is A
}
export type TypeOf<S> = S extends Shape<infer A> ? A : never

type Fields = Readonly<Record<string, Shape<unknown>>>
type Shapes = ReadonlyArray<Shape<unknown>>
type TypesOf<S> = { [K in keyof S]: TypeOf<S[K]> }
type AllOf<S> = S extends readonly [infer First, ...infer Rest] ? TypeOf<First> & AllOf<Rest> : unknown

export const unknown: Shape<unknown> = { is: (_): _ is unknown => true }
export const boolean: Shape<boolean> = { is: (value) => typeof value === 'boolean' }
export const number: Shape<number> = { is: (value) => typeof value === 'number' }
export const string: Shape<string> = { is: (value) => typeof value === 'string' }
export const record: Shape<Record<string, unknown>> = {
  is: (value): value is Record<string, unknown> => Object.prototype.toString.call(value) === '[object Object]',
}

export const literal = <A extends string | number>(...allowed: ReadonlyArray<A>): Shape<A> => ({
  is: (value): value is A => allowed.includes(value as A),
})

export const nullable = <A>({ is }: Shape<A>): Shape<A | null> => ({ is: (value): value is A | null => value === null || is(value) })
export const optional = <A>({ is }: Shape<A>): Shape<A | undefined> => ({
  is: (value): value is A | undefined => value === undefined || is(value),
})

export const array = <A>({ is }: Shape<A>): Shape<A[]> => ({ is: (value): value is A[] => Array.isArray(value) && value.every(is) })
export const readonlyArray: <A>(item: Shape<A>) => Shape<ReadonlyArray<A>> = array

export const recordOf = <A>({ is }: Shape<A>): Shape<Readonly<Record<string, A>>> => ({
  is: (value): value is Record<string, A> => record.is(value) && Object.values(value).every(is),
})

export const tuple = <S extends Shapes>(items: readonly [...S]): Shape<TypesOf<S>> => ({
  is: (value): value is TypesOf<S> => Array.isArray(value) && items.every((item, at) => item.is(value[at])),
})

export const type = <F extends Fields>(props: F): Shape<TypesOf<F>> & { readonly props: F } => ({
  props,
  ...withFields(Object.entries(props)),
})

export const partial = <F extends Fields>(fields: F): Shape<{ [K in keyof F]?: TypeOf<F[K]> }> =>
  withFields(Object.entries(fields).map(([name, field]) => [name, optional(field)]))

export const union = <S extends Shapes>(members: readonly [...S]): Shape<TypeOf<S[number]>> => ({
  is: (value): value is TypeOf<S[number]> => members.some((member) => member.is(value)),
})

export const intersection = <S extends Shapes>(parts: readonly [...S]): Shape<AllOf<S>> => ({
  is: (value): value is AllOf<S> => parts.every((part) => part.is(value)),
})

const withFields = <A>(entries: ReadonlyArray<readonly [string, Shape<unknown>]>): Shape<A> => {
  const fields = entries.map(([name, { is }]) => ({ name, is }))
  const fits = (value: unknown): value is A => {
    if (!record.is(value)) return false
    for (const { name, is } of fields) if (!is(value[name])) return false
    return true
  }
  return { is: fits }
}
