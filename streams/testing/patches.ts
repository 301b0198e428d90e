/** Puts a patched property back. */
export type Undo = () => void

export const define = (object: object, name: PropertyKey, descriptor: PropertyDescriptor): Undo => {
  const before = Object.getOwnPropertyDescriptor(object, name)
  Object.defineProperty(object, name, { configurable: true, ...descriptor })
  return () => void (before === undefined ? Reflect.deleteProperty(object, name) : Object.defineProperty(object, name, before))
}

export type Method = (...args: ReadonlyArray<unknown>) => unknown

/** Replaces a method for the calls during which `applies` is true. `patched` gets the real one, with its `this`. */
export const patchMethod = (
  object: object,
  name: string,
  applies: () => boolean,
  patched: (real: Method, args: unknown[]) => unknown,
): Undo => {
  const real = Reflect.get(object, name) as Method
  function value(this: unknown, ...args: unknown[]): unknown {
    return applies() ? patched(real.bind(this), args) : real.apply(this, args)
  }
  return define(object, name, { writable: true, value })
}

/** Runs `work`, and then takes the patches back. */
export const withPatches = <A>(undos: ReadonlyArray<Undo>, work: () => A): A => {
  try {
    return work()
  } finally {
    for (const undo of undos) undo()
  }
}
