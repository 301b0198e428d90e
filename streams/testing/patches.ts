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

/* eslint-disable no-restricted-syntax -- this replaces the clock, and does not read it */
/** Lets `new Date()`, `Date()` and `Temporal.Now` ask `Date.now`, so that a patch of that function covers them. */
export const timesFromNow = (): ReadonlyArray<Undo> => [...datesFromNow(), ...('Temporal' in globalThis ? temporalFromNow() : [])]

const datesFromNow = (): ReadonlyArray<Undo> => {
  const value = new Proxy(Date, {
    construct: (real, args, target) => Reflect.construct(real, args.length === 0 ? [real.now()] : args, target) as Date,
    apply: (real) => new real(real.now()).toString(),
  })
  return [define(Date.prototype, 'constructor', { writable: true, value }), define(globalThis, 'Date', { writable: true, value })]
}

const temporalFromNow = (): ReadonlyArray<Undo> => {
  const instant = (): Temporal.Instant => Temporal.Instant.fromEpochMilliseconds(Math.floor(Date.now()))
  const zoned = (zone: Temporal.TimeZoneLike = Temporal.Now.timeZoneId()): Temporal.ZonedDateTime => instant().toZonedDateTimeISO(zone)
  const readings: Omit<typeof Temporal.Now, 'timeZoneId'> = {
    instant,
    zonedDateTimeISO: zoned,
    plainDateTimeISO: (zone) => zoned(zone).toPlainDateTime(),
    plainDateISO: (zone) => zoned(zone).toPlainDate(),
    plainTimeISO: (zone) => zoned(zone).toPlainTime(),
  }
  return Object.entries(readings).map(([name, value]) => define(Temporal.Now, name, { writable: true, value }))
}
/* eslint-enable no-restricted-syntax */

/** Runs `work`, and then takes the patches back. */
export const withPatches = <A>(undos: ReadonlyArray<Undo>, work: () => A): A => {
  try {
    return work()
  } finally {
    for (const undo of undos) undo()
  }
}
