/** Prints what the bundles for pages consist of: our chunks by their folders, and each library, with its share of the bytes. */
import { existsSync, readFileSync } from 'node:fs'
import { fileURLToPath } from 'node:url'
import { bundles, sizeOf } from './sizes.js'

const root = fileURLToPath(new URL('..', import.meta.url))
const inKb = (bytes) => (bytes / 1_000).toFixed(1).padStart(6)

/** A chunk has a comment before the code of each source. It is named after its last one, which imports the others. */
const roomOf = (path) =>
  (existsSync(path)
    ? readFileSync(path, 'utf8')
        .match(/(?<=^\/\/ )\S+(?=\/[^/]+\.ts$)/gm)
        ?.at(-1)
    : undefined) ?? path

/** `src/raft/rules` or `immer`. */
const partOf = (path) => /node_modules\/([^/]+)/.exec(path)?.[1] ?? roomOf(path)

for (const bundle of bundles) {
  const { bytes, inputs } = sizeOf(root, bundle)
  const parts = new Map()
  for (const [path, { bytesInOutput }] of Object.entries(inputs)) parts.set(partOf(path), (parts.get(partOf(path)) ?? 0) + bytesInOutput)
  const before = [...parts.values()].reduce((sum, part) => sum + part, 0)
  console.log(`${inKb(bytes)} kB ${bundle.name} of ${bundle.entry}`)
  for (const [part, size] of [...parts].sort(([, a], [, b]) => b - a)) {
    const share = (size / before) * bytes
    if (share >= 50) console.log(`  ${inKb(share)} ${part}`)
  }
}
