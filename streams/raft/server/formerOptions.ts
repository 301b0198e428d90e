/** Options under the names that they had in the first release. */
export interface FormerOptions {
  /** @deprecated It is `maxApplying`. */
  readonly maxHandedOver?: number
}

/** The same options under their present names. A present name counts if both are given. */
export const underPresentNames = <Options extends FormerOptions & { readonly maxApplying?: number }>({
  maxHandedOver,
  ...options
}: Options) => ({ ...options, maxApplying: options.maxApplying === undefined ? maxHandedOver : options.maxApplying })
