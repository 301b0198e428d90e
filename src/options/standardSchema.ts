import { either } from 'fp-ts'
import { messageOf } from '../thrown.js'

/**
 * A schema of zod, valibot, arktype or any other library that implements Standard Schema (standardschema.dev). It takes
 * an `Input`, and gives an `Output`.
 */
export interface StandardSchema<Input = unknown, Output = Input> {
  readonly '~standard': {
    readonly version: 1
    /** The output for a value, or its faults. */
    readonly validate: (value: unknown) => Validation<Output> | Promise<Validation<Output>>
    readonly types?: { readonly input: Input; readonly output: Output } | undefined
  }
}

type Validation<Output> = { readonly value: Output; readonly issues?: undefined } | { readonly issues: ReadonlyArray<Issue> }

interface Issue {
  readonly message: string
  readonly path?: ReadonlyArray<PropertyKey | { readonly key: PropertyKey }> | undefined
}

/** A schema of arktype is a function. */
export const isStandardSchema = (value: unknown): value is StandardSchema =>
  typeof (value as Partial<StandardSchema> | null | undefined)?.['~standard']?.validate === 'function'

/** The output of a schema. Left: a sentence that names the faults, with paths that begin with `name`. Never throws. */
export const validated = <Output>(schema: StandardSchema<unknown, Output>, value: unknown, name: string): either.Either<string, Output> => {
  try {
    const result = schema['~standard'].validate(value)
    if (!('then' in result)) return result.issues === undefined ? either.right(result.value) : either.left(sentenceOf(result.issues, name))
    result.then(undefined, () => undefined)
    return either.left('its schema is asynchronous or threw, and a command cannot wait: do that check first, and use a synchronous schema')
  } catch (error) {
    return either.left(`its schema threw: ${messageOf(error)}`)
  }
}

/** The output of a schema, or undefined if it refuses the value. */
export const outputIfValid = (schema: StandardSchema, value: unknown): unknown => {
  const output = validated(schema, value, 'value')
  return output._tag === 'Right' ? output.right : undefined
}

const maxIssues = 5

const sentenceOf = (issues: ReadonlyArray<Issue>, name: string): string => {
  const shown = Array.from(issues)
    .slice(0, maxIssues)
    .map(({ message, path = [] }) => {
      const keys = Array.from(path, (step) => String(typeof step === 'object' ? step.key : step))
      return `${[name, ...keys].join('.')}: ${message}`
    })
  return [...shown, ...(issues.length > maxIssues ? [`and ${issues.length - maxIssues} more`] : [])].join('; ')
}
