/** Checks what a user's compiler makes of the declarations of the installed package. */
import { readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import ts from 'typescript-5.9'

const options = { strict: true, declaration: true, skipLibCheck: true, module: ts.ModuleKind.NodeNext, types: ['node'] }

/** All programs share the parsed declarations. */
const createCompiler = (folder) => {
  const host = { ...ts.createCompilerHost(options), getCurrentDirectory: () => folder }
  const parsed = new Map()
  const getSourceFile = (name, ...rest) => {
    if (!parsed.has(name) || !name.endsWith('.d.ts')) parsed.set(name, host.getSourceFile(name, ...rest))
    return parsed.get(name)
  }
  return (name, lines) => {
    const path = join(folder, name)
    writeFileSync(path, lines.join('\n'))
    const program = ts.createProgram([path], options, { ...host, getSourceFile })
    rmSync(path)
    return { program, file: program.getSourceFile(path) }
  }
}

const errorsOf = ({ program, file }) =>
  ts.getPreEmitDiagnostics(program, file).map(({ start = 0, length = 0, messageText }) => ({
    line: file.getLineAndCharacterOfPosition(start).line,
    marked: file.text.slice(start, start + length),
    text: ts.flattenDiagnosticMessageText(messageText, ' '),
  }))

const isPublic = (node) =>
  node.getSourceFile().fileName.includes('/rxraft/dist/') &&
  (ts.getCombinedModifierFlags(node) & ts.ModifierFlags.NonPublicAccessibilityModifier) === 0 &&
  !ts.getJSDocTags(node).some(({ tagName }) => tagName.text === 'internal')

/** The type of a function that selects the result of one overload. */
const selectorOf = (at, count, prefix) => {
  const overloads = Array.from({ length: count }, (_, i) => `${prefix}(...all: any): ${i === at ? 'R' : 'any'}`)
  return `<R>(f: { ${overloads.join('; ')} } | object) => R`
}

/** Each of these is tried on every public function that it fits. */
const helpers = [
  "import { last } from 'rxjs'",
  'declare const returnTypeOf: <F extends (...all: any) => any>(f: F) => ReturnType<F>',
  'declare const parametersOf: <F extends (...all: any) => any>(f: F) => Parameters<F>',
]

const typesOf = (value, name) => [
  { code: `returnTypeOf(${value})`, name: `${name}, ReturnType` },
  { code: `parametersOf(${value})`, name: `${name}, Parameters` },
]

/** An expression for each use of a function that can be reached from the namespace `entry`, also through results. */
const usesIn = ({ program, file }) => {
  const checker = program.getTypeChecker()
  // A method is one node as a member and as a signature, so each role has its own set.
  const newIn = (seen) => (node) => node !== undefined && isPublic(node) && !seen.has(node) && seen.add(node)
  const [isNewMember, isNewSignature] = [newIn(new Set()), newIn(new Set())]
  const reached = [{ type: checker.getTypeAtLocation(file.statements[0].importClause.namedBindings.name), code: 'entry', name: '' }]
  const uses = []
  for (const { type: given, code, name } of reached) {
    const type = (checker.getAwaitedType(given) ?? given).getNonNullableType()
    const value = type === given ? code : `(await ${code})!`
    if (type.getProperty('pipe') !== undefined && type.getProperty('subscribe') !== undefined)
      uses.push({ code: `${value}.pipe(last())`, name: `${name}.pipe(last())` })
    for (const [prefix, signatures] of Object.entries({ '': type.getCallSignatures(), 'new ': type.getConstructSignatures() }))
      for (const [at, signature] of signatures.entries()) {
        if (!isNewSignature(signature.declaration)) continue
        const call = `(null! as ${selectorOf(at, signatures.length, prefix)})(${value})`
        reached.push({ type: signature.getReturnType(), code: call, name: `${name}()` })
        uses.push(reached.at(-1))
        if (at === 0 && prefix === '') uses.push(...typesOf(value, name))
      }
    for (const member of type.getProperties())
      if (/^[\w$]+$/.test(member.name) && isNewMember(member.declarations?.[0]))
        reached.push({ type: checker.getTypeOfSymbol(member), code: `${value}.${member.name}`, name: `${name}.${member.name}` })
  }
  return { uses, reached }
}

/**
 * Gives `visit` a function that compiles uses of an entry. Each entry has its own program, because the compiler finds a
 * name only in the entries that it has loaded.
 */
const eachEntry = (folder, visit) => {
  const compile = createCompiler(folder)
  const { exports } = JSON.parse(readFileSync(join(folder, 'node_modules/rxraft/package.json'), 'utf8'))
  const entries = Object.keys(exports).flatMap((path) => (typeof exports[path] === 'string' ? [] : path.replace('.', 'rxraft')))
  return entries.flatMap((entry) => {
    const head = `import * as entry from '${entry}'`
    // The array keeps a value with a method `then` from being awaited.
    const exporting = (uses, first = head) =>
      compile('uses.cts', [first, ...uses.map(({ code }, i) => `export const use${i} = async () => [${code}]`), ...helpers])
    return visit(entry, usesIn(compile('uses.cts', [head])), exporting)
  })
}

/** The files whose types a program cannot name. A public name would be a promise to keep their members. */
const unnamed = [
  // The data structures inside a `kv.Store`.
  ...['src/products/kv/past', 'src/products/kv/base', 'service/persistentTree', 'service/sortedMap', 'service/usedTable', 'src/timeSlices'],
  // The file system and the scheduler that the library's own tests pass in.
  ...['disk/fileSystem', 'simulate/gate'],
  // The compiler names a member of the namespace `kv` only in a file that imports the namespace.
  'src/products/kv',
]
const isUnnamed = ({ text }) => unnamed.some((file) => new RegExp(`/${file}['"]`).test(text))

/** The names of the key/value client. A program imports them without the namespace `kv`. */
const ofClient = ['createClient', 'namespace', 'op', 'when', 'valuesOf', 'fetchTransport', 'ClientError', 'WatchError']

/** The errors of a file that imports only the client, and exports each of its uses, and each member of a result. */
const errorsOfClient = (all, exporting) => {
  const uses = all.filter(({ name }) => ofClient.includes(/^\.(\w+)/.exec(name)?.[1]))
  const head = `import { ${ofClient.join()} } from 'rxraft/kv'; const entry = { ${ofClient.join()} }`
  return errorsOf(exporting(uses, head)).map(({ line, text }) => `rxraft/kv${uses[line - 1]?.name ?? ''}: ${text}`)
}

/**
 * With `declaration`, the compiler must name each inferred type that a program exports, and it can name only the types
 * that the package exports. So this check exports each use of every public function and method, and gives the errors.
 */
export const unexportable = (folder) =>
  eachEntry(folder, (entry, { uses, reached }, exporting) =>
    uses.length === 0
      ? [`No function of ${entry} was found.`]
      : errorsOf(exporting(uses))
          .filter((error) => !isUnnamed(error))
          .map(({ line, text }) => `${entry}${uses[line - 1]?.name ?? ''}: ${text}`)
          .concat(entry === 'rxraft/kv' ? errorsOfClient([...uses, ...reached], exporting) : []),
  )

/** Each of these calls has its mistake at the field `bookings`. */
const mistakenScans = [
  'scanMachine((state: State, n: number) => void (state.bookings += n), { keys: [] })',
  "scanMachine((state: State, n: number) => void (state.bookings += n), { keys: [], bookings: '0' })",
  'scanMachine((state: State, n: number) => answer((state.bookings += n)), { keys: [] })',
  'scanMachine((state: State, key: string) => ({ keys: [...state.keys, key] }), { keys: [], bookings: 0 })',
  'scanMachine((state: State, key: string) => ({ ...state, bookings: key }), { keys: [], bookings: 0 })',
  'scanMachine((state, key: string) => ({ ...state, bookings: key }), { bookings: 0 })',
]

/** A sentence for each mistaken `scanMachine` whose error does not name the wrong field. */
export const unhelpfulErrors = (folder) => {
  const imports = ["import { scanMachine } from 'rxraft'", "import { answer } from 'rxraft/store'"]
  const errors = errorsOf(
    createCompiler(folder)('mistakes.cts', [...mistakenScans, ...imports, 'interface State { keys: string[]; bookings: number }']),
  )
  return mistakenScans.flatMap((call, i) => {
    const { text = 'It compiles.', marked } = errors.find(({ line }) => line === i) ?? {}
    return (marked === 'bookings' || text.includes("'bookings'")) && !text.includes('null') ? [] : [`${call}: ${text}`]
  })
}
