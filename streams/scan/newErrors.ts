import type { LoggedFailure } from '../../src/values/failure.js'

const maxKinds = 256
const maxVariants = 4

/**
 * Tells a new error of a reducer from a repeat, because a reducer may throw to refuse commands all day. An error is
 * known by its place in the code, or else by its text. A text may hold the key of a row, so each kind of text has only
 * a few variants, and cannot crowd out another kind.
 */
export class NewErrors {
  readonly #variants = new Map<string, Set<string>>()

  isNew({ place, text }: LoggedFailure): boolean {
    const kind = place ?? kindOf(text)
    const variant = place ?? text.replaceAll(/\d+/g, '')
    const known = this.#variants.get(kind) ?? new Set()
    if (known.has(variant) || known.size >= maxVariants || (known.size === 0 && this.#variants.size >= maxKinds)) return false
    this.#variants.set(kind, known.add(variant))
    return true
  }
}

/** The refusal of a state or a reply, without numbers and the inner steps of its path. Other texts are one kind. */
const kindOf = (text: string): string =>
  /^(InvalidState|TypeError): /.test(text)
    ? text
        .replace(/(state\.[^.[ ]+)\S*/, '$1')
        .replaceAll(/\d+/g, '')
        .slice(0, 120)
    : ''
