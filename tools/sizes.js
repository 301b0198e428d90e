import { gzipSync } from 'node:zlib'
import { buildSync } from 'esbuild'

/** What pages import, and the most bytes that each may load, minified and with gzip, beside rxjs. A limit is set 5 % above its bundle. */
export const bundles = [
  { entry: 'rxraft', name: 'createRaft', maxBytes: 83_100 },
  { entry: 'rxraft/kv', name: 'createClient', maxBytes: 25_300 },
  { entry: 'rxraft/store', name: 'connectStore', maxBytes: 36_900 },
  { entry: 'rxraft/store', name: 'connectStore, offlineStorage', maxBytes: 44_000 },
  { entry: 'rxraft/store', name: 'connectStore, remoteQueries', maxBytes: 41_800 },
  { entry: 'rxraft/store', name: 'createStore', maxBytes: 183_000 },
]

/** The bytes of a bundle, and how many of them each file has before gzip. `folder` has the package installed. */
export const sizeOf = (folder, { entry, name }) => {
  const { outputFiles, metafile } = buildSync({
    stdin: { contents: `export { ${name} } from '${entry}'`, resolveDir: folder },
    tsconfigRaw: {},
    bundle: true,
    minify: true,
    platform: 'browser',
    format: 'esm',
    external: ['rxjs'],
    metafile: true,
    write: false,
  })
  const [{ inputs }] = Object.values(metafile.outputs)
  return { bytes: gzipSync(outputFiles[0].contents, { level: 9 }).length, inputs }
}

/** A sentence for each bundle that has grown beyond its limit. `folder` has the package installed. */
export const tooLarge = (folder) =>
  bundles.flatMap(({ maxBytes, ...bundle }) => {
    const { bytes } = sizeOf(folder, bundle)
    return bytes <= maxBytes
      ? []
      : [`${bundle.name} of ${bundle.entry} has ${bytes} bytes, and at most ${maxBytes} are allowed (tools/sizes.js).`]
  })
