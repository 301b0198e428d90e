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

/** An expression for each result that can be reached from the namespace `entry`, also through other results. */
const resultsIn = ({ program, file }) => {
  const checker = program.getTypeChecker()
  const seen = new Set()
  const isNew = (node) => node !== undefined && isPublic(node) && !seen.has(node) && seen.add(node)
  const reached = [{ type: checker.getTypeAtLocation(file.statements[0].importClause.namedBindings.name), code: 'entry', name: '' }]
  for (const { type: given, code, name } of reached) {
    const type = (checker.getAwaitedType(given) ?? given).getNonNullableType()
    const value = type === given ? code : `(await ${code})!`
    for (const [prefix, signatures] of Object.entries({ '': type.getCallSignatures(), 'new ': type.getConstructSignatures() }))
      for (const [at, signature] of signatures.entries()) {
        if (!isNew(signature.declaration)) continue
        const call = `(null! as ${selectorOf(at, signatures.length, prefix)})(${value})`
        reached.push({ type: signature.getReturnType(), code: call, name: `${name}()`, isResult: true })
      }
    for (const member of type.getProperties())
      if (/^[\w$]+$/.test(member.name) && isNew(member.declarations?.[0]))
        reached.push({ type: checker.getTypeOfSymbol(member), code: `${value}.${member.name}`, name: `${name}.${member.name}` })
  }
  return reached.filter(({ isResult }) => isResult)
}

/**
 * With `declaration`, the compiler must name each inferred type that a program exports, and it can name only the types
 * that the package exports. So this check exports the result of every public function and method, and gives the errors.
 */
export const unexportable = (folder) => {
  const compile = createCompiler(folder)
  const { exports } = JSON.parse(readFileSync(join(folder, 'node_modules/rxraft/package.json'), 'utf8'))
  const entries = Object.keys(exports).flatMap((path) => (typeof exports[path] === 'string' ? [] : path.replace('.', 'rxraft')))
  // Each entry has its own program, because the compiler finds a name only in the entries that it has loaded.
  return entries.flatMap((entry) => {
    const head = `import * as entry from '${entry}'`
    const results = resultsIn(compile('results.cts', [head]))
    if (results.length === 0) return [`No function of ${entry} was found.`]
    const lines = [head, ...results.map(({ code }, i) => `export const result${i} = async () => ${code}`)]
    return errorsOf(compile('results.cts', lines)).map(({ line, text }) => `${entry}${results[line - 1]?.name ?? ''}: ${text}`)
  })
}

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
