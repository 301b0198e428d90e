import type * as t from 'io-ts'

const maxErrors = 100
const maxFields = 5
const maxLength = 120

/** The name of a codec spells out its whole type, and the key of a record may be any text. */
export const shortened = (text: string): string => (text.length > maxLength ? `${text.slice(0, maxLength)}…` : text)

/** Names the first fields that io-ts has refused. It quotes no value, because a command may hold a secret. */
export const printIssues = (errors: t.Errors): string => {
  const faults = errors.slice(0, maxErrors).map(faultOf)
  const fields = [...new Set(faults.map(({ field }) => field))]
  // Each member of a union has an error. The member that got furthest into the value is the one that was meant.
  const deepest = fields.filter((field) => !fields.some((other) => other.startsWith(`${field}.`)))
  const shown = deepest.slice(0, maxFields).map((field) => {
    const messages = new Set(faults.filter((fault) => fault.field === field).map(({ message }) => message))
    return `value${shortened(field)}: ${shortened([...messages].join(', or '))}`
  })
  return [...shown, ...(deepest.length > maxFields ? ['and more'] : [])].join('; ')
}

const faultOf = ({ context, value, message }: t.ValidationError): { readonly field: string; readonly message: string } => {
  // A member of a union or an intersection is a step of the context too, but that step stays at the same value.
  const steps = context.slice(1).filter(({ actual }, parent) => !Object.is(actual, context[parent]!.actual))
  const field = steps.map(({ key }) => `.${key}`).join('')
  const type = context.at(-1)?.type
  const tag = typeof value === 'object' && value !== null ? unknownTagOf(type, value) : undefined
  if (tag !== undefined) return { field: `${field}.${tag}`, message: message ?? 'expected the tag of a member of the union' }
  return { field, message: message ?? `expected ${type?.name ?? 'another value'}` }
}

interface Combinator extends Partial<Pick<t.Any, 'name' | 'is'>> {
  readonly _tag?: string
  readonly tag?: string
  readonly type?: Combinator
}

/** A tagged union blames the whole object for an unknown tag. */
const unknownTagOf = (codec: Combinator | undefined, value: object): string | undefined => {
  if (codec?._tag === 'UnionType') return codec.is?.(value) === true ? undefined : codec.tag
  return codec === undefined || codec._tag?.endsWith('ArrayType') === true ? undefined : unknownTagOf(codec.type, value)
}
