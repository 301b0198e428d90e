/**
 * `npm run lint -- PATH...` runs prettier, oxlint and ESLint on the given files and folders, or else on everything.
 *
 * On its own, ESLint holds the types of every project at once, which takes more than 3 GB. Only its rules for RxJS need
 * types. So only the files that may use RxJS get them, a batch at a time.
 */
import { execFileSync, spawnSync } from 'node:child_process'
import { existsSync, readFileSync } from 'node:fs'
import { resolve } from 'node:path'
import { ESLint } from 'eslint'
import rxjs from 'eslint-plugin-rxjs-x'
import { array } from 'fp-ts'
import ts from 'typescript'

const filesPerBatch = 450

const paths = process.argv.length > 2 ? process.argv.slice(2) : ['.']

const runTool = (name, ...flags) => {
  const { status } = spawnSync(process.execPath, [`node_modules/${name}`, ...flags, ...paths], { stdio: 'inherit' })
  if (status !== 0) process.exitCode = 1
}

const runESLint = async (files, parserOptions, rules = {}) => {
  const languageOptions = { parserOptions: { projectService: false, ...parserOptions } }
  const overrideConfig = { files: ['**/*.{ts,tsx}'], languageOptions, rules }
  const eslint = new ESLint({ overrideConfig, warnIgnored: false, passOnNoPatterns: true })
  const faulty = (await eslint.lintFiles(files)).filter(({ messages }) => messages.length > 0)
  if (faulty.length === 0) return
  console.log((await eslint.loadFormatter()).format(faulty))
  process.exitCode = 1
}

const listSources = () =>
  execFileSync('git', ['ls-files', '-z', '--cached', '--others', '--exclude-standard', '--', ...paths], { encoding: 'utf8' })
    .split('\0')
    .filter((path) => /\.(tsx?|[cm]?js)$/.test(path) && existsSync(path))
    .map((path) => resolve(path))

/** A file can call the methods of an Observable or a Subject without importing rxjs. */
const mayUseRxjs = (file) =>
  /\.tsx?$/.test(file) && /rxjs|subscribe\(|\.(pipe|next|error|complete|toPromise)\(|\.add\(/.test(readFileSync(file, 'utf8'))

/** A batch has files of several projects, so it sees both the DOM and Node. */
const createProgram = (files) => {
  const { options } = ts.getParsedCommandLineOfConfigFile(resolve('web/tsconfig.json'), { types: ['node'] }, ts.sys)
  return ts.createProgram(files, options, { ...ts.createCompilerHost(options, true), jsDocParsingMode: ts.JSDocParsingMode.ParseNone })
}

const rxjsRulesOff = Object.fromEntries(Object.keys(rxjs.rules).map((name) => [`rxjs-x/${name}`, 'off']))

runTool('prettier/bin/prettier.cjs', '--check', '--cache', '--ignore-unknown', '--log-level=warn')
runTool('oxlint/bin/oxlint', '--format=unix', '--no-error-on-unmatched-pattern')
const { left: untyped, right: typed } = array.partition(mayUseRxjs)(listSources())
await runESLint(untyped, {}, rxjsRulesOff)
for (const batch of array.chunksOf(filesPerBatch)(typed)) await runESLint(batch, { programs: [createProgram(batch)] })
