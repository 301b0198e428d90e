import process from 'node:process'

/**
 * Throws on an older Node. npm only warns about `engines`, and a replica would serve until it meets a missing function.
 * bin/rxraft.js has a check of its own, because an older Node may not even load the command.
 */
export const requireNode26 = (): void => {
  const { node, bun, deno } = process.versions
  // Bun and Deno have what rxraft needs, and name an older Node all the same.
  if (Number.parseInt(node) < 26 && (bun ?? deno) === undefined)
    throw new Error(`rxraft needs Node 26 or later, and this is Node ${node}: install a newer Node.`)
}
