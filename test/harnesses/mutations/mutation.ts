import { either } from 'fp-ts'
import * as t from 'io-ts'
import { readdirSync, readFileSync, realpathSync } from 'node:fs'
import { join } from 'node:path'

const Mutation = t.type({
  /** Its number in the list of known mistakes of other projects; null for our own mistakes. */
  number: t.union([t.number, t.null]),
  name: t.string,
  /** The project or the place where the mistake was made. */
  source: t.string,
  /** The scenarios in which it can show. */
  scenarios: t.readonlyArray(t.string),
  patch: t.readonlyArray(t.type({ file: t.string, find: t.string, replace: t.string })),
})
/** A known mistake, and the patch that puts it back. */
export type Mutation = t.TypeOf<typeof Mutation>

/** Reads every mutation in `folder`, by the names of their files. */
export const mutationsIn = (folder: string): ReadonlyMap<string, Mutation> =>
  new Map(
    readdirSync(folder)
      .filter((file) => file.endsWith('.json'))
      .sort()
      .map((file) => {
        const mutation = Mutation.decode(JSON.parse(readFileSync(join(folder, file), 'utf8')))
        if (either.isLeft(mutation)) throw new Error(`${file} is not a mutation: it needs number, name, source, scenarios and patch`)
        return [file.replace(/\.json$/, ''), mutation.right]
      }),
  )

/** Replaces `find` in `text`. Throws unless it is there exactly once. */
export const patched = (text: string, { file, find, replace }: Mutation['patch'][number]): string => {
  const places = text.split(find).length - 1
  if (places !== 1) throw new Error(`${file} holds ${places} times what the patch wants to replace: ${find}`)
  return text.replace(find, () => replace)
}

/** The texts of the files under `root` with the mistake in them, by their paths. */
export const patchedFiles = (root: string, patch: Mutation['patch']): ReadonlyMap<string, string> => {
  const texts = new Map<string, string>()
  for (const change of patch) {
    const path = realpathSync(join(root, change.file))
    texts.set(path, patched(texts.get(path) ?? readFileSync(path, 'utf8'), change))
  }
  return texts
}
