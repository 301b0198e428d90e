/** How a call has ended. Its other fields may quote a reducer, and so the data of a user, which no log may have. */
export interface Ending {
  readonly _tag: string
  readonly limit?: string
}

/** The program's own function has thrown, and that is the error of its call. */
export const threw: Ending = { _tag: 'Threw' }

/** True for an answer of the application. It rejects `result()`, but the call has done what it was asked for. */
export const isVerdict = ({ _tag }: Ending): boolean => _tag === 'Declined'

/** True if the call may have had its effect. If that were an error, a `retry` would repeat the effect. */
export const isInDoubt = ({ _tag }: Ending): boolean => _tag === 'Indeterminate' || _tag === 'TimedOut'

/** True for the error of a call. Only those errors of this package say whether a repeat is harmless. */
export const isOfCall = (error: unknown): error is { readonly reason: Ending } => {
  const { mayRepeat, constructor } = Object(error) as { readonly mayRepeat?: unknown; readonly constructor?: { readonly brand?: unknown } }
  return typeof mayRepeat === 'boolean' && String(constructor?.brand).startsWith('rxraft.')
}
