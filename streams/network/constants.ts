/* Settings that must be the same on all servers (`NetworkUser.constants`), compared in a handshake. */

type Value = number | string | boolean | undefined
export type SharedConstants = Readonly<Record<string, number | string | boolean>>

/** Why two servers with these constants cannot work together; null if they can. */
export const differingConstant = (id: string, ours: SharedConstants, from: string, theirs: SharedConstants): string | null => {
  const different = [...Object.keys(ours), ...Object.keys(theirs)].find((name) => own(ours, name) !== own(theirs, name))
  if (different === undefined) return null
  const [here, there] = [own(ours, different), own(theirs, different)].map(quoted)
  return `${printable(different)} is ${here} at ${id} and ${there} at ${from}: give all servers of the cluster the same.`
}

const own = (constants: SharedConstants, name: string): Value => (Object.hasOwn(constants, name) ? constants[name] : undefined)

export const quoted = (value: Value): string => (value === undefined ? 'not set' : printable(JSON.stringify(value)))

/** Makes foreign text safe for a log: short, and without characters that move a terminal's cursor. */
const printable = (text: string): string => text.slice(0, 600).replace(/[^\x20-\x7e]/g, '?')
