/** Writes the declarations that a user's compiler can reach through `exports` of package.json. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { appendFileSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { entries } from './library.js'

const imported = /(?:from |import\()["'](\.{1,2}\/[^"']+)\.js["']/g

const reachedFrom = (paths) => {
  const reached = new Set()
  const visit = (path) => {
    if (reached.has(path)) return
    reached.add(path)
    for (const [, target] of readFileSync(path, 'utf8').matchAll(imported)) visit(join(path, '..', `${target}.d.ts`))
  }
  paths.forEach(visit)
  return reached
}

/** Removes from `folder` every declaration that the declarations in `folder/streams` do not import. */
const keepReachable = (folder) => {
  const reached = reachedFrom(entries().map((name) => join(folder, 'streams', `${name}.d.ts`)))
  for (const name of readdirSync(folder, { recursive: true, encoding: 'utf8' })) {
    const path = join(folder, name)
    if (name.endsWith('.d.ts') && !reached.has(path)) rmSync(path)
  }
}

/**
 * The other entries whose types occur in the signatures of an entry. With `declaration`, a user's compiler can name such a
 * type only if it has loaded the entry that exports it.
 */
const namedThrough = {
  node: ['index', 'store', 'kv'],
  testing: ['store'],
  lab: ['index'],
  react: ['store'],
  ws: ['store'],
  sinks: ['index'],
  level: ['index'],
}

const loadOtherEntries = (folder) => {
  for (const [entry, others] of Object.entries(namedThrough)) {
    appendFileSync(join(folder, 'streams', `${entry}.d.ts`), others.map((other) => `import './${other}.js';\n`).join(''))
  }
}

/**
 * They stand in `folder/cjs`. An ES module can import those of CommonJS, so the entries in `folder/esm` lead there.
 *
 * `typesVersions` of package.json names them once more, for ts-jest. With TypeScript 5.9 and `module: commonjs` it does
 * not read `exports`, and would find no `rxraft/testing`. TypeScript 6 does, so the field goes when 5.9 goes.
 */
export const writeDeclarations = async (folder) => {
  const options = ['-p', 'tsconfig.cjs.json', '--outDir', `${folder}/cjs`]
  const [code] = await once(spawn(process.execPath, ['node_modules/@typescript/native/bin/tsc', ...options], { stdio: 'inherit' }), 'exit')
  if (code !== 0) throw new Error('The library does not compile.')
  keepReachable(`${folder}/cjs`)
  loadOtherEntries(`${folder}/cjs`)
  mkdirSync(`${folder}/esm/streams`, { recursive: true })
  for (const name of entries()) writeFileSync(`${folder}/esm/streams/${name}.d.ts`, `export * from '../../cjs/streams/${name}.js'\n`)
}
