/**
 * Packs the package, installs the tarball in an empty directory, and uses it there in every supported way: as ES
 * modules, as CommonJS, from TypeScript, bundled for a browser and in one, and as a command. It needs a build;
 * test/harnesses/package holds the programs. Its arguments are paths of `bun` or `deno`, which run the README too.
 * `--only declarations` runs the checks that need no clock, and `--only programs` runs the others.
 * `--quick` leaves out the slow checks, as the gate does.
 */
import { execFile } from 'node:child_process'
import { copyFileSync, cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { basename, join } from 'node:path'
import { fileURLToPath, pathToFileURL } from 'node:url'
import { parseArgs, promisify } from 'node:util'
import { buildSync } from 'esbuild'
import { frameworks } from './frameworks.js'
import { chromium, inBrowser } from './browsers.js'
import { brokenLinks, missingApiPages, missingExamples, sourcesAndMaps } from './packedFiles.js'
import { cluster, deskAt, likes, programs, seats, tests } from './readmePrograms.js'
import { tooLarge } from './sizes.js'
import { unexportable, unhelpfulErrors } from './userTypes.js'
import { checkStarter } from './starter.js'
import { typeMatrix } from './typeMatrix.js'

const { values, positionals } = parseArgs({ options: { only: { type: 'string' }, quick: { type: 'boolean' } }, allowPositionals: true })
const [hasDeclarations, hasPrograms] = ['declarations', 'programs'].map((part) => part === (values.only ?? part))
if (!hasDeclarations && !hasPrograms) throw new Error('--only takes `declarations` or `programs`.')

/** The gate checks the declarations in idle time, where a command can wait for minutes. It limits that phase as a whole. */
const limit = (timeout) => (hasPrograms ? { timeout } : {})

/** Checks that only the release check runs. */
const slow = (checks) => (values.quick ? {} : checks)

const root = fileURLToPath(new URL('..', import.meta.url))
const consumer = mkdtempSync(join(tmpdir(), 'rxraft-package-'))
const runtimes = [process.execPath, ...positionals]
buildSync({ entryPoints: [join(root, 'test/e2e/processes.ts')], bundle: true, platform: 'node', outfile: join(consumer, 'processes.cjs') })
const { freePortBase, Running } = (await import(pathToFileURL(join(consumer, 'processes.cjs')).href)).default
/** No worker of jest and no other tool takes its ports from this lane. */
const freeBase = () => freePortBase(3, 10)
const entries = {
  index: 'rxraft',
  core: 'rxraft/core',
  kv: 'rxraft/kv',
  node: 'rxraft/node',
  testing: 'rxraft/testing',
  lab: 'rxraft/lab',
  sinks: 'rxraft/sinks',
  etcd: 'rxraft/etcd',
  store: 'rxraft/store',
  ws: 'rxraft/ws',
  react: 'rxraft/react',
  level: 'rxraft/level',
}

/** Runs a command in that directory, and gives what it prints. */
const run = async (command, ...args) => {
  const running = promisify(execFile)(command, args, { cwd: consumer, ...limit(120_000) })
  running.child.stdin.end()
  return (await running).stdout
}
/** attw computes for a minute, and for over two on a busy machine. */
const tool = (name, ...args) => promisify(execFile)(join(root, 'node_modules', '.bin', name), args, { cwd: consumer, ...limit(300_000) })
const write = (file, text) => writeFileSync(join(consumer, file), text)

const surface = (entry) =>
  readFileSync(join(root, 'test/project/surface', `${entry}.txt`), 'utf8')
    .trimEnd()
    .split('\n')
const isType = (name) => name.startsWith('type ')
const isOfNamespace = (name) => name.includes('.')

/** The hash of one seed's simulation, in Node and in a browser. */
const histories = new Set()

/** A browser gets `rxraft/testing` without these. */
const onlyInNode = ['SimulationError', 'marblesAsync', 'searchMarblesAsync', 'simulateStore']

/** Compares the names that a consumer printed, `{ entry: names }`, with the recorded public names. */
const expectNames = (printed, absent = []) => {
  const { history, ...entriesPrinted } = JSON.parse(printed)
  if (history !== undefined) histories.add(history)
  if (histories.size > 1) throw new Error(`the simulation of one seed is another history there: ${[...histories].join(', ')}`)
  for (const [entry, names] of Object.entries(entriesPrinted)) {
    const expected = surface(entry).filter((name) => !isType(name) && !isOfNamespace(name) && !absent.includes(name))
    const differing = [...names.filter((name) => !expected.includes(name)), ...expected.filter((name) => !names.includes(name))]
    if (differing.length > 0) throw new Error(`${entries[entry]} and test/project/surface/${entry}.txt differ in: ${differing.join(', ')}`)
  }
}

/** A file that names every public type of an entry. */
const writeTypes = (entry, extension) => {
  const names = surface(entry).filter((name) => isType(name) && !isOfNamespace(name))
  write(`${entry}.${extension}`, `export { ${names.join(', ')} } from '${entries[entry]}'\n`)
  return `${entry}.${extension}`
}

const typeCheck = async (files, options, compiler = '@typescript/native') => {
  const compilerOptions = {
    noEmit: true,
    strict: true,
    skipLibCheck: false,
    target: 'ES2022',
    typeRoots: [join(root, 'node_modules/@types')],
    ...options,
  }
  // Bundlers, which run meanwhile, read a `tsconfig.json`.
  write('types.json', JSON.stringify({ compilerOptions, files }))
  await run(process.execPath, join(root, 'node_modules', compiler, 'bin/tsc'), '-p', 'types.json')
}

const bundle = (file, to = 'bundle.js') =>
  tool('esbuild', file, '--bundle', '--platform=browser', '--format=iife', '--global-name=bundle', `--outfile=${to}`, '--log-level=error')

const packed = join(consumer, 'node_modules/rxraft')
const refuseAny = (found) => {
  if (found.length > 0) throw new Error(found.join('\n'))
}

const failureOf = async (attempt) => {
  try {
    await attempt()
    return ''
  } catch ({ message }) {
    return message
  }
}

const pack = async () => {
  const [{ filename }] = JSON.parse(await run('npm', 'pack', root, '--ignore-scripts', '--json'))
  return join(consumer, filename)
}

const installing = {
  'it installs': async (tarball) => {
    const packageAt = (...path) => JSON.parse(readFileSync(join(root, ...path, 'package.json'), 'utf8'))
    const versioned = (name) => `${name}@${packageAt('node_modules', name).version}`
    for (const folder of ['', 'dependencies']) cpSync(join(root, 'test/harnesses/package', folder), consumer, { recursive: true })
    // Those of the lock file: a later immer has other bundles.
    const beside = [...Object.keys(packageAt().dependencies), 'rxjs', '@bufbuild/protobuf', 'ws', 'classic-level', 'react', 'zod'].map(
      versioned,
    )
    await run('npm', 'install', '--prefer-offline', '--no-audit', '--no-fund', tarball, ...beside)
  },
}

const compiling = {
  'publint finds nothing': (tarball) => tool('publint', '--strict', tarball),
  ...slow({
    'attw resolves the types of every entry': (tarball) => tool('attw', tarball, '--exclude-entrypoints', 'internal/lmdb'),
  }),
  'TypeScript knows it in Node': async () => {
    for (const extension of ['mts', 'cts']) copyFileSync(join(consumer, 'typed.ts'), join(consumer, `typed.${extension}`))
    const files = Object.keys(entries).flatMap((entry) => [writeTypes(entry, 'mts'), writeTypes(entry, 'cts')])
    await typeCheck(['typed.mts', 'typed.cts', ...files], { module: 'nodenext', types: ['node'] })
  },
  'TypeScript knows it in a browser, without the types of Node': async () => {
    const files = ['index', 'core', 'kv', 'testing', 'lab', 'sinks'].map((entry) => writeTypes(entry, 'ts'))
    await typeCheck(['typed.ts', ...files], { module: 'esnext', moduleResolution: 'bundler', lib: ['ES2023', 'DOM'], types: [] })
  },
  ...slow({
    'TypeScript 5.9 and 7 know it, with and without the types of a browser and of Node': async () => {
      for (const { files, options, compiler } of typeMatrix(entries, write)) await typeCheck(files, options, compiler)
    },
  }),
}

const runIn = (runtime, file) => run(runtime, ...(basename(runtime) === 'deno' ? ['run', '--allow-all'] : []), file)
/** Bun prints an object over several lines, with a comma at the end, and its strings in double quotes. */
const inOneLine = (printed) =>
  printed
    .replace(/,?\s+(?=[}\]])|(?<=[{[])\s+/g, '')
    .replace(/\s+/g, ' ')
    .replaceAll('"', "'")

const using = {
  'ES modules import it': async () => expectNames(await run('node', 'consumer.mjs')),
  'CommonJS requires it': async () => expectNames(await run('node', 'consumer.cjs')),
  'the programs of the README, the tutorial and the guide on composing print what they say': async () => {
    write('cluster.mjs', cluster)
    for (const { program, prints } of programs) {
      write('readme.mjs', program)
      for (const runtime of runtimes) {
        const printed = await runIn(runtime, 'readme.mjs')
        const isSame = runtime === process.execPath ? printed === prints : inOneLine(printed) === inOneLine(prints)
        if (!isSame) throw new Error(`The page says:\n${prints}With ${runtime} it is:\n${printed}`)
      }
    }
  },
  'the README’s store keeps a seat from one process to the next': async () => {
    write('seats.mts', seats.program)
    const printed = await run('bash', '-ec', seats.script)
    if (printed !== seats.prints) throw new Error(`The README says:\n${seats.prints}It is:\n${printed}`)
  },
  ...slow({
    'three processes of the tutorial count on through a kill, a wiped disk and a stop of all': async () => {
      write('likes.mjs', likes)
      await run('node', 'durable.mjs', String((await freeBase()) + 1))
    },
  }),
  'a store on disk works': async () => {
    const printed = await run('node', 'disk.mjs')
    if (printed !== 'on disk\n') throw new Error(`It has: ${printed}`)
  },
  'the tests on docs/composing.md and the two pages on testing pass': async () => {
    const files = tests.map((program, i) => {
      write(`testing${i}.test.mjs`, program)
      return `testing${i}.test.mjs`
    })
    if (files.length < 5) throw new Error(`Only ${files.length} of them were found.`)
    await run('node', '--test', ...files)
  },
  'its cluster at a desk serves on when a server dies': async () => {
    const { script, prints } = deskAt(await freeBase())
    // Without job control, as in a script. A server that outlives its `kill` keeps the output open, and the check fails.
    const printed = await run('bash', '-c', script)
    if (prints.some((said) => !printed.includes(said))) throw new Error(`The README says: ${prints.join(', ')}. It is:\n${printed}`)
  },
  ...slow({
    'its examples/tracker takes the feature of its README, passes `npm test`, and serves after `npm start`': (tarball) =>
      checkStarter('tracker', tarball, freeBase, Running),
    'so does a copy of examples/tickets': (tarball) => checkStarter('tickets', tarball, freeBase, Running),
  }),
  'it has each example that its manual names': () => refuseAny(missingExamples(packed)),
  'it has the API reference of each entry point': () => refuseAny(missingApiPages(packed)),
  'its links lead to files in it': () => refuseAny(brokenLinks(packed)),
  'it has neither sources nor maps': () => refuseAny(sourcesAndMaps(packed)),
  'its bundles for pages stay small': () => refuseAny(tooLarge(consumer)),
  'a browser runs its bundle': async () => {
    await bundle('browser.js')
    expectNames(await run('node', 'page.cjs'), onlyInNode)
  },
  ...slow(frameworks(root, consumer, run, freeBase)),
  'a browser’s bundle of rxraft/node fails, and names the module of Node': async () => {
    write('server.js', "export * from 'rxraft/node'\n")
    const failure = await failureOf(() => bundle('server.js'))
    if (!failure.includes('Could not resolve "node:')) throw new Error(failure || 'The bundle was made.')
  },
  'the command runs, and so do the processes that it starts': async () => {
    const command = join(consumer, 'node_modules/.bin/rxraft')
    await run(command, '--help')
    const told = await run(command, 'sim', '--seeds', '2', '--for-ms', '2000')
    if (!told.includes('no violation')) throw new Error(told)
  },
}

/** These run the compiler in this process, which would hold up the timers of other checks. */
const compilingHere = {
  'a program with `declaration` can export every result': () => refuseAny(unexportable(consumer)),
  'the compiler names the wrong field of a scan': () => refuseAny(unhelpfulErrors(consumer)),
}

/** The conformance suites in it have time limits, and a browser that starts needs both cores. */
const alone = {
  'Chromium runs the page of Vite, and its simulation of a seed is the history that Node’s is': async () => {
    const browser = chromium()
    if (browser === undefined && process.env.CI === undefined) return { leftOut: 'there is none here; on Debian: apt-get install chromium' }
    expectNames(await inBrowser(browser ?? 'chromium', join(consumer, 'dist/page.js')), onlyInNode)
  },
}

/** What a failed check says: the output of its command, and why it failed. */
const textOf = (error) => `${error.stdout ?? ''}${error.message}`

try {
  const tarball = await pack()
  const inTurn = async (checks) => {
    for (const [sentence, check] of Object.entries(checks)) {
      const began = Date.now()
      const { leftOut } = (await check(tarball)) ?? {}
      const seconds = Math.round((Date.now() - began) / 1_000)
      console.log(leftOut === undefined ? `✓ ${sentence} (${seconds} s)` : `– ${sentence}: ${leftOut}`)
    }
  }
  await inTurn(installing)
  // Side by side, because most checks use one core.
  const rows = await Promise.allSettled([hasDeclarations && inTurn(compiling), hasPrograms && inTurn(using)])
  const failed = rows.filter(({ status }) => status === 'rejected')
  if (failed.length > 0) throw new Error(failed.map(({ reason }) => textOf(reason)).join('\n'))
  if (hasDeclarations) await inTurn(compilingHere)
  if (hasPrograms) await inTurn(slow(alone))
} catch (error) {
  console.error(textOf(error))
  process.exitCode = 1
} finally {
  rmSync(consumer, { recursive: true, force: true })
}
