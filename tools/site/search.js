/** The options of VitePress's search. It sends the text of `tokenize` and `boostDocument` to the browser. */

/** `apply$` is another word than `apply`. */
const tokenize = (text) => text.match(/[\p{L}\p{N}_]+\$?/gu) ?? []

/** The entry of a name comes first, then the guides, and last what only mentions the name. */
const boostDocument = (address, word, { title, titles }) => {
  const isName = title.replace('()', '') === word || title.toLowerCase() === `${word}()`
  if (address.startsWith('/api/')) {
    if (!isName) return 0.12
    if (titles.length <= 2) return 2
    // Many interfaces have a member of the same name. Those of a server and of a store matter most.
    return /^(Raft|Store)$/.test(titles[2]) ? 1 : 0.2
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
    miniSearch: { options: { tokenize }, searchOptions: { combineWith: 'AND', fuzzy: 0.1, boostDocument } },
  },
}
