/*
 * The house rules that ESLint can check in one file (docs/inside/layout.md). Those that need the whole tree, such as
 * the order of the rooms, are in test/project/tidy.test.ts.
 *
 * A later block replaces the list of an earlier one for the same rule, so each block names all that holds there.
 */

const files = (...folders) => folders.map((folder) => (folder.endsWith('.ts') ? folder : `${folder}/**/*.{ts,tsx}`))

// Imports

const bareNames = {
  regex: String.raw`^(fp-ts|io-ts|immer|sorted-btree|rxjs)/(?!(testing|fetch|extended/index\.js)$)`,
  message: 'Import a library by its bare name: nothing else resolves in Node and in bundlers alike.',
}

const endingJs = { regex: String.raw`^\..*(?<!\.js)$`, message: 'Import our own files with the ending .js.' }
const endingTs = {
  regex: String.raw`^\..*(?<!\.tsx?|\.css)$`,
  message: 'Node runs an example as it is: import its files with the ending .ts.',
}

const onlyPackages = (...names) => ({
  regex: String.raw`^(?!\.|(${names.join('|')})$)`,
  message: `This folder may import only ${names.join(', ')}.`,
})

const noDrafts = {
  regex: '^immer$',
  importNames: ['produce', 'produceWithPatches', 'createDraft', 'finishDraft', 'Immer'],
  allowTypeImports: true,
  message: 'src makes drafts in two places: immerStep.ts for the rules of Raft, and rootReducer.ts for a reducer.',
}

const noSchedulers = {
  regex: '^rxjs',
  importNamePattern: 'Scheduler$',
  allowTypeImports: true,
  message: 'Take the scheduler as an option, so that a test can pass virtual time.',
}

const pure = ['immer', 'io-ts', 'fp-ts', 'sorted-btree']
const reactive = ['rxjs', 'immer', 'io-ts', 'fp-ts']
const node = [...reactive, 'node:.*']

const restricted = (folders, ...patterns) => ({
  files: files(...folders),
  rules: { 'no-restricted-imports': ['error', { patterns: [bareNames, ...patterns] }] },
})
const imports = (folders, ...patterns) => restricted(folders, endingJs, ...patterns)

const importRules = [
  imports(['test', 'marbles', 'bench']),
  restricted(['examples'], endingTs),
  imports(['src'], onlyPackages(...pure), noDrafts),
  imports(['src/raft/immerStep.ts', 'src/products/store/reduce/rootReducer.ts'], onlyPackages(...pure)),
  imports(['streams'], onlyPackages(...reactive), noSchedulers),
  // Node's modules are used only where bytes leave the process.
  imports(
    [
      'streams/base/{http,net,tls}',
      'streams/base/{text/file,heapLimit}.ts',
      'streams/{network,storage,replica}',
      'streams/products/{kv,recovery}',
      'streams/products/store/{open,admin,archive,restart,monitor}',
    ],
    onlyPackages(...node),
    noSchedulers,
  ),
  imports(['streams/replica/{autopilot,tabs}', 'streams/products/kv/shards'], onlyPackages(...reactive), noSchedulers),
  imports(['streams/node.ts'], onlyPackages(...node), noSchedulers),
  imports(['streams/products/store/archive/s3Sink.ts'], onlyPackages(...node, 'aws4fetch'), noSchedulers),
  imports(['streams/products/kv/gateway'], onlyPackages(...reactive), noSchedulers), // It speaks no protocol.
  imports(['streams/products/kv/client/http'], onlyPackages(...node, 'rxjs/fetch'), noSchedulers),
  imports(['streams/products/kv/disk'], onlyPackages(...node, 'lmdb', 'sorted-btree/extended/index.js'), noSchedulers),
  imports(['streams/storage/level'], onlyPackages(...node, 'classic-level'), noSchedulers),
  imports(['streams/products/kv/etcd/protobuf.ts'], onlyPackages(...node, '@bufbuild/protobuf/wire'), noSchedulers),
  imports(['streams/products/store/serve', 'streams/network/ws'], onlyPackages(...node, 'ws'), noSchedulers),
  imports(['streams/products/store/react'], onlyPackages('react')),
  imports(['streams/base/time'], onlyPackages(...reactive)),
  imports(['streams/testing', 'streams/products/{kv/simulate,store/testing}'], onlyPackages(...reactive, 'rxjs/testing')),
  imports(['streams/testing/runtime', 'streams/products/store/simulate'], onlyPackages(...node, 'ws')),
  imports(['cli'], onlyPackages(...node, 'commander', 'cross-spawn', 'selfsigned', 'jsonc-parser'), noSchedulers),
  imports(['web'], onlyPackages(...reactive, 'preact', 'preact/hooks')),
]

// Syntax

const named = (names, message) => ({ selector: `Identifier[name=/^(${names})$/]`, message })
const member = (object, names, message) => ({ selector: `MemberExpression[object.name=${object}][property.name=/^(${names})$/]`, message })

const noEnums = { selector: 'TSEnumDeclaration', message: 'Write a union of `_tag`s or of string literals.' }

const published = [
  noEnums,
  named('eval|deserialize|Deserializer', 'Bytes from outside never become code.'),
  {
    selector: 'BinaryExpression[operator=instanceof][right.name=/^(Observable|Subject)$/]',
    message: 'An Observable of another copy of rxjs is one too: use isObservable.',
  },
]

const impure = 'src is pure: it reads no clock, no random numbers and no input, and it does not wait.'
const differs = 'This differs between machines, so replicas would differ.'
const purity = [
  named('Date|Temporal|performance|crypto|set(Timeout|Interval|Immediate)|queueMicrotask|MessageChannel|process|console|fetch', impure),
  { selector: 'Identifier[name=Promise]:not(TSTypeReference > *)', message: impure },
  named('structuredClone', impure),
  member('Math', 'random', impure),
  { selector: 'AwaitExpression, [async=true], ForOfStatement[await=true]', message: impure },
  named(String.raw`Intl|localeCompare|toLocale\w+`, differs),
  member('Math', String.raw`exp|expm1|pow|log\w*|a?(sin|cos|tan)h?|atan2|cbrt|hypot`, differs),
]

const noPlatform = named('globalThis|TextEncoder|TextDecoder|Buffer', 'src takes its few globals from platform.ts.')
const noWeakRef = named('WeakRef', impure)

const clock = 'The clocks of the machine are read in base/time/clock.ts only.'
const noClock = [named('Date|Temporal|performance', clock), member('process', 'hrtime|uptime', clock)]
const noConsole = named('console', 'The library writes to the console through `warn` only.')
const noExit = member('process', 'exit|exitCode|abort|kill', 'The library never ends the process.')

const syntax = (folders, ...selectors) => ({ files: files(...folders), rules: { 'no-restricted-syntax': ['error', ...selectors] } })

const syntaxRules = [
  syntax(['web', 'test', 'marbles', 'bench', 'examples'], noEnums),
  syntax(['cli'], ...published),
  syntax(['src'], ...published, ...purity, noPlatform, noWeakRef),
  syntax(['src/platform.ts'], ...published, ...purity, noWeakRef),
  // It decides only which of two equal, frozen rows a reader gets.
  syntax(['src/products/store/table/identity.ts'], ...published, ...purity, noPlatform),
  syntax(['streams'], ...published, ...noClock, noConsole, noExit),
  syntax(['streams/base/time/clock.ts'], ...published, noConsole, noExit),
  syntax(['streams/testing/runtime'], ...published, noExit), // It replaces the clocks and the console.
  syntax(['streams/base/warn.ts'], ...published, ...noClock, noExit),
]

const lengthRules = [
  { files: files('streams'), rules: { 'max-lines-per-function': ['error', { max: 70, skipBlankLines: true, skipComments: true }] } },
]

export const houseRules = [...importRules, ...syntaxRules, ...lengthRules]
