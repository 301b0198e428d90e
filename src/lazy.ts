/** A value that is made when it is first needed. After that, what `make` refers to can be collected. */
export const lazy = <T>(make: () => T): (() => T) => {
  let value: T
  return () => {
    value = make()
    make = () => value
    return value
  }
}
