import * as t from 'io-ts'
import { lazy } from '../lazy.js'
import { isStandardSchema } from '../options/standardSchema.js'

/**
 * The places of a state at which its schema judges each row by itself. Null: the schema must see this part as a whole,
 * because it has no collection there, or a rule over all rows, or a kind that is not known here.
 */
export type Layout = { readonly rows: Layout } | { readonly fields: ReadonlyMap<string, Layout> } | null

type Props = ReadonlyArray<readonly [name: string, schema: unknown]>

/** A schema of zod may make a new one for each level. */
const maxLevels = 16

/** Reads the layout from a type of io-ts, or a schema of zod 4. Any other value has none. */
export const layoutOf = (root: unknown): Layout => {
  const known = new Map<unknown, Layout>()
  const visit = (schema: unknown, level: number): Layout => {
    if (known.has(schema) || level > maxLevels) return known.get(schema) ?? null
    known.set(schema, null) // A schema that contains itself is a whole there.
    known.set(
      schema,
      layoutOfNode(schema, (part) => visit(part, level + 1)),
    )
    return known.get(schema) ?? null
  }
  return visit(root, 0)
}

const layoutOfNode = (schema: unknown, below: (part: unknown) => Layout): Layout => {
  const node = isStandardSchema(schema) ? zodNodeOf(schema) : ioTsNodeOf(schema)
  if (node === null) return null
  if ('inner' in node) return below(node.inner)
  if ('row' in node) return { rows: below(node.row) }
  const fields = node.props.map(([name, field]) => [name, below(field)] as const).filter(([, layout]) => layout !== null)
  return fields.length === 0 ? null : { fields: new Map(fields) }
}

/** One level of a schema: a collection, an object, or a wrapper that leaves the rows to its inner schema. */
type Node = { readonly row: unknown } | { readonly props: Props } | { readonly inner: unknown } | null

interface ZodDefinition extends Readonly<Record<string, unknown>> {
  readonly type: string
  readonly check?: string
  readonly checks?: ReadonlyArray<unknown>
}

/** Undefined unless it is a schema of zod 4. */
export const definitionOf = (schema: unknown): ZodDefinition | undefined =>
  (schema as { _zod?: { def?: ZodDefinition } } | undefined)?._zod?.def

/** A later release of zod may add a field to a definition, whose rule could span rows. */
const zodFields = new Set(['type', 'error', 'checks', 'element', 'keyType', 'valueType', 'shape', 'catchall', 'innerType', 'defaultValue'])
/** These checks leave a key as it is. */
const zodKeyChecks = new Set(['min_length', 'max_length', 'length_equals', 'string_format'])

const zodNodeOf = (schema: unknown): Node => {
  const definition = definitionOf(schema)
  if (definition === undefined || (definition.checks ?? []).length > 0) return null
  if (Object.keys(definition).some((field) => !zodFields.has(field))) return null
  const { type, element, keyType, valueType, shape, innerType } = definition
  if (type === 'array') return { row: element }
  if (type === 'record') return isZodKey(definitionOf(keyType)) ? { row: valueType } : null
  if (type === 'object') return { props: Object.entries(shape as object) }
  return ['optional', 'nullable', 'default', 'readonly'].includes(type) ? { inner: innerType } : null
}

const isZodKey = (key: ZodDefinition | undefined): boolean =>
  key?.type === 'string' && (key.checks ?? []).every((check) => zodKeyChecks.has(definitionOf(check)?.check ?? ''))

const ioTsNodeOf = (schema: unknown): Node => {
  if (!isOfIoTs(schema)) return null
  if (schema._tag === 'ArrayType' || schema._tag === 'ReadonlyArrayType') return { row: schema.type }
  if (schema._tag === 'DictionaryType')
    return isOfIoTs(schema.domain) && schema.domain._tag === 'StringType' ? { row: schema.codomain } : null
  if (schema._tag === 'ReadonlyType') return { inner: schema.type }
  const props = propsOf(schema)
  return props && { props }
}

/** Null unless the type is an object, or an intersection of objects with distinct fields. */
const propsOf = (schema: unknown): Props | null => {
  if (!isOfIoTs(schema)) return null
  if (schema._tag === 'InterfaceType' || schema._tag === 'PartialType') return Object.entries(schema.props!)
  if (schema._tag === 'ExactType' || schema._tag === 'ReadonlyType') return propsOf(schema.type)
  const members = schema._tag === 'IntersectionType' ? schema.types!.map(propsOf) : [null]
  const props = members.flatMap((member) => member ?? [])
  return members.includes(null) || new Map(props).size < props.length ? null : props
}

interface IoTsType extends Readonly<Partial<Record<'type' | 'domain' | 'codomain' | 'validate' | 'decode' | 'encode', unknown>>> {
  readonly _tag?: string
  readonly types?: ReadonlyArray<unknown>
  readonly props?: object
}

/**
 * A tag proves nothing, because programs make types with the classes of io-ts, and `withValidate` copies a type and
 * gives it other rules. So a type counts only if its functions have the very code that the combinators of io-ts make.
 */
const isOfIoTs = (schema: unknown): schema is IoTsType => {
  const { _tag, validate, decode, encode, type } = (schema ?? {}) as IoTsType
  if (_tag === 'ReadonlyType' || _tag === 'ReadonlyArrayType') {
    const inner = (_tag === 'ReadonlyType' ? type : t.array(t.unknown)) as IoTsType
    if (String(validate) !== String(inner.validate)) return false
  } else if (!codeOfIoTs().has(`${_tag} ${String(validate)}`)) return false
  return codeOfIoTs().has(String(encode)) && codeOfIoTs().has(String(decode))
}

const codeOfIoTs = /* @__PURE__ */ lazy((): ReadonlySet<string> => {
  // A type whose parts all have `identity` as their `encode` has it too.
  const converting = new t.Type('', t.string.is, t.string.validate, String)
  const types = [t.string, converting].flatMap((part): ReadonlyArray<IoTsType> => {
    const [type, partial] = [t.type({ part }), t.partial({ part })]
    return [type, partial, t.exact(type), t.intersection([type, partial]), t.array(part), t.record(t.string, part), t.string]
  })
  return new Set(types.flatMap(({ _tag, validate, decode, encode }) => [`${_tag} ${String(validate)}`, String(decode), String(encode)]))
})
