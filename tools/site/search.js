/** The options of VitePress's search. It sends the text of their functions to the browser, so those use no outer name. */

/** `apply$` is another word than `apply`. */
const tokenize = (text) => text.match(/[\p{L}\p{N}_]+\$?/gu) ?? []

/** The small words of a question say nothing about its subject. */
const processTerm = (term) => {
  const small = 'a an and are be can do does for from how i if in is it my of on or should that the to what when which why with'
  return small.split(' ').includes(term.toLowerCase()) ? null : term.toLowerCase()
}

/** A long word also finds its other forms: "idempotent" finds "idempotency". */
const fuzzy = (term) => (term.length >= 8 ? 0.2 : 0.1)

/** The entry of a name comes first, then the guides, and last what only mentions the name. */
const boostDocument = (address, word, { title, titles }) => {
  if (address.startsWith('/docs/api/')) {
    const path = title.split(' ')[0].split('.')
    if (path.at(-1).toLowerCase() !== word) return 0.05
    if (path.length === 1) return 2
    // Many interfaces have a member of the same name. Those of a server and of a store matter most.
    return /^(Raft|RaftOptions|ScanServer|Store)$/.test(path[0]) ? 1.5 : 0.15
  }
  if (/CHANGELOG|CONTRIBUTING|inside\/|marbles|upgrade/.test(address)) return 0.3
  // The beginning of a page names its subject.
  return titles.length === 0 ? 1.5 : 1
}

/** The search needs no colours, which take most of the time. */
const withoutHighlighting = (text, env, md) => {
  const tokens = md.parse(text, env)
  for (const token of tokens) if (token.type === 'fence') token.type = 'code_block'
  return md.renderer.render(tokens, md.options, env)
}

export const search = {
  provider: 'local',
  options: {
    _render: withoutHighlighting,
    // A question has words that its answer lacks. With `OR`, the sections that have most of its words come first.
    miniSearch: { options: { tokenize, processTerm }, searchOptions: { combineWith: 'OR', fuzzy, boostDocument } },
  },
}
