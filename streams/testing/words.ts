import { type NodeId, nodeId } from '../../src/raft/ids.js'

/* Words that transcripts and marbles share. */

/** Reads a whole number. */
export const count = (word: string | undefined): number => {
  if (word === undefined || !/^\d+$/.test(word)) throw new Error(`${word ?? 'the end of the line'} is not a number`)
  return Number(word)
}

/** Reads settings: `leaderNoop=false electionTimeoutMs=300..600 leases=0.1`. They are among those of `defaults`. */
export const settingsIn = <S extends object>(words: ReadonlyArray<string>, defaults: S): Partial<S> => {
  const given = words.map((setting) => {
    const [name = '', value = ''] = setting.split('=')
    if (!Object.hasOwn(defaults, name)) throw new Error(`there is no setting ${name}: there are ${Object.keys(defaults).join(', ')}`)
    const [min, max] = value.split(/\.{2,3}|…/)
    if (max !== undefined) return { [name]: { min: count(min), max: count(max) } }
    if (name === 'leases') return { [name]: { maxClockDrift: Number(value) } }
    return { [name]: value === 'true' || value === 'false' ? value === 'true' : count(value) }
  })
  return Object.assign({}, ...given) as Partial<S>
}

/** The text as any keyboard can type it: `->`, `..` and `x` stand for the signs that rxraft prints. */
export const ascii = (text: string): string => text.replaceAll('→', '->').replaceAll('…', '..').replaceAll('×', 'x')

/** Reads the name of a row of messages: `n1 -> n2`. Null if it is another name. */
export const linkIn = (name: string): { readonly from: string; readonly to: string } | null => {
  const [, from, to] = /^(n\d+) ?-> ?(n\d+)$/.exec(ascii(name)) ?? []
  return from === undefined ? null : { from, to: to! }
}

/** Reads the name of a server. */
export const server = (word: string | undefined): NodeId => {
  if (word === undefined) throw new Error('write which server: n1')
  return nodeId(word)
}

/** Reads a change of members: `add n4 promote n5 remove n1 n2`. */
export const changeIn = (words: ReadonlyArray<string>): Partial<Record<'add' | 'promote' | 'demote' | 'remove', ReadonlyArray<NodeId>>> => {
  const named: Record<string, ReadonlyArray<NodeId>> = {}
  let verb = ''
  for (const word of words) {
    if (['add', 'promote', 'demote', 'remove'].includes(word)) named[(verb = word)] ??= []
    else if (verb === '') throw new Error('write what to do with whom: change n1 add n4')
    else named[verb] = [...named[verb]!, server(word)]
  }
  return named
}
