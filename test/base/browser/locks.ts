interface LockOptions {
  readonly ifAvailable: boolean
}

/**
 * Gives this process the locks of a browser, which Node lacks. They hold for all that runs in the same file of tests.
 * `take` holds one as another tab would.
 */
export const lockAsBrowsersDo = (): { readonly take: (name: string) => () => void } => {
  const held = new Set<string>()
  const request = async (
    name: string,
    { ifAvailable }: LockOptions,
    act: (lock: object | null) => Promise<void> | undefined,
  ): Promise<void> => {
    if (!ifAvailable) throw new Error('These locks cannot wait.')
    if (held.has(name)) return act(null)
    held.add(name)
    try {
      await act({ name })
    } finally {
      held.delete(name)
    }
  }
  const query = () => Promise.resolve({ held: [...held].map((name) => ({ name })) })
  Object.defineProperty(globalThis, 'navigator', { value: { locks: { request, query } }, configurable: true })
  return {
    take: (name) => {
      held.add(name)
      return () => void held.delete(name)
    },
  }
}
