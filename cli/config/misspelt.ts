/** True if `name` looks like a misspelling of `known`. */
export const isMeant = (known: string, name: string): boolean => known === `${name}Ms` || isNear(name.toLowerCase(), known.toLowerCase())

/**
 * True if they differ in one letter, or in the order of two. Another letter makes another word of a short name: `host`
 * is no mistake for `lost`.
 */
const isNear = (name: string, known: string): boolean => {
  let same = 0
  while (same < name.length && name[same] === known[same]) same++
  const [a, b] = [name.slice(same), known.slice(same)]
  const isSwapped = a[0] === b[1] && a[1] === b[0] && a.slice(2) === b.slice(2)
  return a === b || isSwapped || a === b.slice(1) || (known.length > 4 && (a.slice(1) === b || a.slice(1) === b.slice(1)))
}
