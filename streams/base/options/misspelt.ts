import { InvalidOption } from './invalidOption.js'

/** Throws for a name that differs from a known one in case, or by one letter. Other names may belong to the caller. */
export const checkSpelling = (options: object, known: ReadonlyArray<string>): void => {
  for (const name of Object.keys(options)) {
    const meant = known.includes(name) ? undefined : known.find((one) => isNear(name.toLowerCase(), one.toLowerCase()))
    if (meant !== undefined) throw new InvalidOption(name, `is no option: did you mean ${meant}?`)
  }
}

const isNear = (a: string, b: string): boolean => {
  let same = 0
  while (same < a.length && a[same] === b[same]) same++
  const [restOfA, restOfB] = [a.slice(same + 1), b.slice(same + 1)]
  return restOfA === restOfB || a.slice(same) === restOfB || restOfA === b.slice(same)
}
