import { createHash } from 'node:crypto'
import { existsSync, readFileSync } from 'node:fs'
import type { IncomingMessage } from 'node:http'
import { dirname, join } from 'node:path'
import { type HttpAnswer, problem } from '../../../base/http/answer.js'
import { isKnown } from './condition.js'

/** The files of the dashboard, which hold no data: the page asks for that, with the token of its user. */
export type PageFile = 'index.html' | 'main.js' | 'main.css' | 'LICENSES.txt'

const types: Readonly<Record<PageFile, string>> = {
  'index.html': 'text/html',
  'main.js': 'text/javascript',
  'main.css': 'text/css',
  'LICENSES.txt': 'text/plain',
}

/** The page runs only its own script, sends nothing elsewhere, and is never a part of another page. */
const policy = [
  "default-src 'none'",
  "script-src 'self'",
  "style-src 'self'",
  "connect-src 'self'",
  'img-src data:',
  "base-uri 'none'",
  "form-action 'none'",
  "frame-ancestors 'none'",
].join('; ')

/** Answers with files of a folder. Each is read once, when it is first asked for. */
export const pagesOf = (folder: string | null) => {
  const read = new Map<PageFile, HttpAnswer>()
  return (file: PageFile, { headers }: Pick<IncomingMessage, 'headers'>): HttpAnswer => {
    if (folder === null) return noPages
    const answer = read.get(file) ?? answerFrom(folder, file)
    if (answer !== noPages) read.set(file, answer) // A read also fails while the process has no free descriptors.
    return answer.status === 200 && isKnown(headers, answer.headers['etag']!) ? { ...answer, status: 304, body: '' } : answer
  }
}

const answerFrom = (folder: string, file: PageFile): HttpAnswer => {
  try {
    return answerWith(file, readFileSync(join(folder, file)))
  } catch {
    return noPages
  }
}

const answerWith = (file: PageFile, body: Uint8Array): HttpAnswer => ({
  status: 200,
  headers: {
    'content-type': `${types[file]}; charset=utf-8`,
    // After an update of the server, the browser must not mix old files with new ones.
    'cache-control': 'no-cache',
    etag: `"${createHash('sha256').update(body).digest('base64url').slice(0, 16)}"`,
    'content-security-policy': policy,
    'referrer-policy': 'no-referrer',
    'x-content-type-options': 'nosniff',
  },
  body,
})

const noPages = problem(
  404,
  'NoSuchPath',
  'This program was built without the files of the dashboard: use the package as it is published, or ask another path of docs/kv/http.md.',
)

/**
 * The folder of the package with a built page, such as `dist/web/dashboard`, above this module. Null if a bundler has
 * put this module elsewhere.
 */
export const folderAbove = (folder: string, page = 'dashboard'): string | null => {
  const wanted = join(folder, 'web', page)
  if (existsSync(join(wanted, 'main.js'))) return wanted
  return dirname(folder) === folder ? null : folderAbove(dirname(folder), page)
}

let pages: ReturnType<typeof pagesOf> | undefined

/** The answer with a file of the dashboard. `tools/library.js` gives this ES module a `__dirname` too. */
export const pageAnswer: ReturnType<typeof pagesOf> = (file, req) => {
  pages ??= pagesOf(typeof __dirname === 'string' ? folderAbove(__dirname) : null)
  return pages(file, req)
}
