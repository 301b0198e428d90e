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
type AllOf<S> = S extends readonly [infer First, ...infer Rest] ? TypeOf<First> & AllOf<Rest> : unknown

const shape = <A>(fits: (value: unknown) => boolean): Shape<A> => ({ is: (value): value is A => fits(value) })

export const unknown = shape<unknown>(() => true)
export const boolean = shape<boolean>((value) => typeof value === 'boolean')
export const number = shape<number>((value) => typeof value === 'number')
export const string = shape<string>((value) => typeof value === 'string')
export const record = shape<Record<string, unknown>>((value) => Object.prototype.toString.call(value) === '[object Object]')

export const literal = <A extends string | number>(...allowed: ReadonlyArray<A>): Shape<A> =>
  shape((value) => allowed.some((one) => one === value))

export const nullable = <A>({ is }: Shape<A>): Shape<A | null> => shape((value) => value === null || is(value))
export const optional = <A>({ is }: Shape<A>): Shape<A | undefined> => shape((value) => value === undefined || is(value))

export const array = <A>({ is }: Shape<A>): Shape<A[]> => shape((value) => Array.isArray(value) && value.every(is))
export const readonlyArray: <A>(item: Shape<A>) => Shape<ReadonlyArray<A>> = array

export const tuple = <S extends Shapes>(items: readonly [...S]): Shape<{ [K in keyof S]: TypeOf<S[K]> }> =>
  shape((value) => Array.isArray(value) && items.every((item, at) => item.is(value[at])))

export const type = <F extends Fields>(props: F): Shape<{ [K in keyof F]: TypeOf<F[K]> }> & { readonly props: F } => {
  const fields = Object.entries(props).map(([name, { is }]) => ({ name, is }))
  const fits = (value: unknown): boolean => {
    if (!record.is(value)) return false
    for (const { name, is } of fields) if (!is(value[name])) return false
    return true
  }
  return { props, ...shape(fits) }
}

export const partial = <F extends Fields>(fields: F): Shape<{ [K in keyof F]?: TypeOf<F[K]> }> =>
  shape(type(Object.fromEntries(Object.entries(fields).map(([name, field]) => [name, optional(field)]))).is)

export const union = <S extends Shapes>(members: readonly [...S]): Shape<TypeOf<S[number]>> =>
  shape((value) => members.some((member) => member.is(value)))

export const intersection = <S extends Shapes>(parts: readonly [...S]): Shape<AllOf<S>> =>
  shape((value) => parts.every((part) => part.is(value)))
