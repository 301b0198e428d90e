/* Becomes dist/lmdb/index.cjs. It is no part of the API: streams/products/kv/disk/engine.ts is its only user. */
const { dirname, join } = require('node:path')
const { version } = require('./package.json')

exports.version = version

exports.installedVersion = () => {
  try {
    // lmdb does not export its package.json.
    return require(join(dirname(require.resolve('lmdb')), '../package.json')).version
  } catch {
    return null
  }
}

// Two installed copies of rxraft may have one binary between them. Then they need one copy of its JavaScript.
exports.load = () => (globalThis[Symbol.for(`rxraft.lmdb@${version}`)] ??= require('./bundle.cjs'))
