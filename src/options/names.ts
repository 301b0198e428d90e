import { InvalidOption } from './invalidOption.js'
import { canHaveMembers, shown } from './kind.js'

type NameIn<O> = O extends unknown ? keyof O & string : never

/** Nothing, if `Name` is exactly the names of the options `O`. Otherwise a type whose error shows the difference. */
export type Exactly<O, Name> = [Exclude<NameIn<O>, Name> | Exclude<Name, NameIn<O>>] extends [never]
  ? unknown
  : { readonly missing: Exclude<NameIn<O>, Name>; readonly surplus: Exclude<Name, NameIn<O>> }

/** The names of the options `O`. A list with a missing or a surplus name does not compile. */
export type Names<O, Name extends string> = ReadonlyArray<Name> & NoInfer<Exactly<O, Name>>

/** What an error says beside the name. */
export interface Wording {
  /** The option whose value these options are, such as `snapshots`. */
  readonly within?: string
  /** What to write in place of a name that has been removed, or that only another function can honour. */
  readonly advice?: Readonly<Record<string, string>>
}

/**
 * Throws `InvalidOption` for a key that is not in `names`, unless its value is `undefined`. Inherited members are not
 * judged, so an instance of a class may have methods of its own.
 */
export const checkNames = <O extends object, Name extends string>(options: O, names: Names<O, Name>, wording?: Wording): void => {
  if (!canHaveMembers(options) || Array.isArray(options))
    throw new InvalidOption(wording?.within ?? 'options', `must be an object, not ${shown(options)}`)
  for (const name of Object.keys(options))
    if (!names.includes(name as Name) && options[name] !== undefined) throw unknownOption(name, names, wording)
}

/** The keys of a table of checks or of defaults, as a list of names. */
export const namesIn = <Table extends object>(table: Table): ReadonlyArray<keyof Table & string> =>
  Object.keys(table) as Array<keyof Table & string>

/** A list without some of its names. */
export const without = <Name extends string, Left extends Name>(
  names: ReadonlyArray<Name>,
  left: ReadonlyArray<Left>,
): ReadonlyArray<Exclude<Name, Left>> => names.filter((name): name is Exclude<Name, Left> => !left.includes(name as Left))

const unknownOption = (name: string, names: ReadonlyArray<string>, { within, advice = {} }: Wording = {}): InvalidOption => {
  const meant = nearest(name, names)
  const help = Object.hasOwn(advice, name) ? advice[name]! : meant === undefined ? listed(names) : `did you mean ${meant}?`
  return new InvalidOption(within === undefined ? name : `${within}.${name}`, `is not an option: ${help}`)
}

const maxListed = 12

const listed = (names: ReadonlyArray<string>): string => {
  if (names.length > maxListed) return 'leave it out'
  return names.length > 1 ? `there are ${names.slice(0, -1).join(', ')} and ${names.at(-1)!}` : `there is only ${names[0]!}`
}

/**
 * The name that shares the largest part of its pairs of letters with `name`. Below 40 % a hint would mislead,
 * unless that name contains the given one, as `idempotencyKey` contains `key`.
 */
const nearest = (name: string, names: ReadonlyArray<string>): string | undefined => {
  const own = pairsIn(name)
  const likeness = (other: string): number => {
    const pairs = pairsIn(other)
    return (2 * pairs.filter((pair) => own.includes(pair)).length) / (own.length + pairs.length)
  }
  const isNear = (other: string): boolean => likeness(other) >= 0.4 || (name.length > 2 && other.toLowerCase().includes(name.toLowerCase()))
  return names.filter(isNear).sort((a, b) => likeness(b) - likeness(a))[0]
}

const pairsIn = (name: string): ReadonlyArray<string> =>
  Array.from({ length: name.length + 1 }, (_, i) => ` ${name.toLowerCase()} `.slice(i, i + 2))
