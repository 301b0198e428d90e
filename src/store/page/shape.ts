/**
 * Type guards for what a page reads, under the names of io-ts. A page only asks whether a value fits. The decoders,
 * encoders and error reports of io-ts would add 3 kB to its bundle. Fields that a shape does not name are allowed.
 */

/** A codec of io-ts is a shape too. */
export interface Shape<A> {
  readonly is: (value: unknown) => value is A
}
export type TypeOf<S> = S extends Shape<infer A> ? A : never

type Fields = Readonly<Record<string, Shape<unknown>>>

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

export const tuple = <A, B>([first, second]: readonly [Shape<A>, Shape<B>]): Shape<[A, B]> =>
  shape((value) => Array.isArray(value) && first.is(value[0]) && second.is(value[1]))

export const type = <F extends Fields>(fields: F): Shape<{ [K in keyof F]: TypeOf<F[K]> }> => {
  const named = Object.entries(fields)
  return shape((value) => record.is(value) && named.every(([name, field]) => field.is(value[name])))
}

export const partial = <F extends Fields>(fields: F): Shape<{ [K in keyof F]?: TypeOf<F[K]> }> =>
  shape(type(Object.fromEntries(Object.entries(fields).map(([name, field]) => [name, optional(field)]))).is)

export const union = <S extends ReadonlyArray<Shape<unknown>>>(members: readonly [...S]): Shape<TypeOf<S[number]>> =>
  shape((value) => members.some((member) => member.is(value)))

export const intersection = <A, B>([first, second]: readonly [Shape<A>, Shape<B>]): Shape<A & B> =>
  shape((value) => first.is(value) && second.is(value))
