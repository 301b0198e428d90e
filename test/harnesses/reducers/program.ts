/* Random reducers, as JavaScript source, so that a failure can be read and pasted into a test. */

/** The statements of each command. They see `draft`, `rows`, `payload`, `EMPTY`, `FROZEN` and `see`. */
export type Program = ReadonlyArray<ReadonlyArray<string>>

/** Where a reducer is not plain JavaScript. The manual has the same list. */
export const differences = [
  // The model copies constants, and what is marked with `shared`.
  'A constant, or an object under several keys, is copied.',
  // Programs compare only rows from `get`, and read no part that they took out of a new object.
  '`get` returns a draft, not the object that you set.',
  // The model copies its state after each command.
  'Objects end with their command.',
  // Programs return a new slice only if they have not changed the draft.
  'Stored values are immer drafts.',
  // The model sorts its keys.
  'Rows are sorted by key.',
] as const

const keys = ["'a'", "'b'", "'c'", "'old'"]

/** `random` returns numbers from 0 up to 1. */
export const randomProgram = (random: () => number): Program => Array.from({ length: 3 }, () => randomCommand(random))

const randomCommand = (random: () => number): ReadonlyArray<string> => {
  const pick = <T>(items: ReadonlyArray<T>): T => items[Math.floor(random() * items.length)]!
  const key = () => pick(keys)
  const number = () => pick([0, 1, 2])
  const variable = () => pick(['x', 'y'])
  const row = () => pick(['x', 'y', 'payload.row', `(rows.get(${key()}) ?? x)`, `(rows.get(${key()}) ?? y)`])
  const literal = () => `{ n: ${number()}, tags: [], inner: { n: 0 }, bits: new Uint8Array(1) }`
  const changesSlice = random() < 0.7
  let serial = 0
  /** Each of these may be set once. A second `set` would make it a shared object. */
  const unset = ['payload.row', 'payload.other']

  const change = (target = row()) =>
    pick([
      `${target}.n += 1`,
      `${target}.n -= 1`,
      `${target}.n = ${row()}.n + 1`,
      `${target}.tags.push('t${serial++}')`,
      `${target}.tags = ['t0']`,
      `${target}.inner.n += 1`,
      `${target}.bits[0] += 1`,
      `${target}.note = 'n${number()}'`,
      `delete ${target}.note`,
      `${target}.owner = draft.owner`,
      `${target}.inner.owners = [draft.owner]`,
      `${target}.tags.sort().reverse()`,
      `Object.assign(${target}, { n: ${number()}, note: 'all' })`,
    ])
  const set = (at = key(), name = variable()) =>
    pick([
      () => `${name} = ${literal()}; rows.set(${at}, ${name})`,
      () => `${name} = ${literal()}; list = ${name}.tags; ${change(name)}; rows.set(${at}, ${name})`,
      () => `rows.set('a', EMPTY); ${change("rows.get('a')")}; rows.set('b', { ...EMPTY })`,
      () => `rows.set(${at}, ${unset.shift() ?? literal()})`,
      () => `rows.set(${at}, ${pick(['EMPTY', 'FROZEN'])})`,
      () => `rows.set(${at}, { ...${pick(['EMPTY', 'FROZEN'])} })`,
      () => `rows.set(${at}, ${pick(['EMPTY', 'FROZEN', literal()])}); see(structuredClone(rows.get(${at})))`,
      () => `if (rows.has(${at})) rows.set(${at}, rows.get(${at}))`,
      () => `{ const one = shared(${literal()}); for (const k of ['a', 'b']) { rows.set(k, one); rows.get(k).n += 1 } see(one) }`,
      () => `{ const one = shared(${literal()}); rows.set('b', one); rows.set('c', one) }`,
      () =>
        `{ const tags = shared([]); for (const k of ['a', 'c']) { const own = { ...${literal()}, tags }; rows.set(k, own); rows.get(k).tags.push(k); rows.get(k).n += 1; see(own) } }`,
      () => `rows.set('d', { n: 7, owner: copy(draft.owner) }); for (let i = 0; i < 20; i++) rows.set('d', { ...rows.get('d'), i })`,
      () => `${name} = { ...${literal()}, owner: draft.owner }; rows.set(${at}, ${name})`,
      () =>
        `rows.set('a', x = ${literal()}); rows.get('a').n = 9; if (x.n === 9) rows.set(${at}, EMPTY); ${change(`(rows.get(${at}) ?? x)`)}`,
    ])()
  const hold = () => pick([`${variable()} = ${row()}`, `list = ${row()}.tags`, `list.push('t${serial++}')`, `rows.delete(${key()})`])
  const look = () =>
    pick([
      `see(${row()})`,
      `see(rows.get(${key()}) === rows.get(${key()}))`,
      `see(structuredClone(${row()}))`,
      `see([EMPTY, rows.size, rows.has(${key()})])`,
      `see([...rows.by('n', ${number()}).keys()])`,
      `see([...rows.by('tags', 't${number()}').values()])`,
      `for (const one of [...rows.by('n', ${number()}).values()]) ${change('one')}`,
      `see([...rows.values()].indexOf(rows.get(${key()})))`,
    ])
  const changeSlice = () =>
    pick([
      `draft.sum += ${row()}.n`,
      `draft.kept = [${row()}]`,
      `draft.kept.push(copy(${row()}))`,
      `draft.kept.unshift({ owner: draft.owner })`,
      'draft.kept.reverse()',
      'draft.kept.push(draft.owner)',
      'draft.owner = { n: 5 }',
      'see(draft.kept.splice(0, 1))',
      'draft.kept = draft.kept.filter((_, i) => i > 0)',
      'draft.owner.n += 1',
    ])
  const branch = () => `if (${row()}.n > ${number()}) { ${pick([change(), `rows.set(${key()}, EMPTY)`, look()])} }`
  const importMany = () =>
    [
      `{ const all = []; for (let i = 0; i < 1030; i++) { all.push({ n: 9 }); rows.set('i' + i, all[i]) } see(rows.by('n', 9).size)`,
      ...Array.from({ length: 4 }, () =>
        pick([`all[${number()}].n += 1`, "see(rows.by('n', 9).size)", `rows.get('i${number()}')`, 'all.forEach((one, i) => (one.n += i))']),
      ),
      "for (let i = 0; i < 1030; i++) rows.delete('i' + i) }",
    ].join('; ')

  const kinds = [set, set, change, change, change, hold, look, look, branch, changesSlice ? changeSlice : look]
  const statements = Array.from({ length: 2 + Math.floor(random() * 14) }, () => (random() < 0.001 ? importMany() : pick(kinds)()))
  const next = changesSlice ? 'undefined' : `{ ...draft, sum: ${row()}.n, kept: [${row()}, ...draft.kept] }`
  const failure = pick(['return decline(seen)', 'throw new Error(JSON.stringify(seen))'])
  return [...statements, random() < 0.15 ? failure : `return answer(seen, ${next})`]
}
