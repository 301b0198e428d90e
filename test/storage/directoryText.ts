import { mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { dirname, join, relative } from 'node:path'

/* Data directories as text, so that those of a release can stand in the repository and be read. */

/** The files of a directory. Binary files appear as rows of 32 bytes, without rows of zeros. */
export const textOf = (directory: string): string =>
  readdirSync(directory, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .map((entry) => relative(directory, join(entry.parentPath, entry.name)))
    .sort()
    .map((name) => {
      const bytes = readFileSync(join(directory, name))
      if (name.endsWith('.json')) return `== ${name}\n${bytes.toString()}`
      const rows = Array.from({ length: Math.ceil(bytes.length / 32) }, (_, i) => {
        const row = bytes.subarray(i * 32, i * 32 + 32)
        const hex = row.toString('hex')
        return /^0+$/.test(hex)
          ? ''
          : `${String(i * 32).padStart(5)}  ${hex.padEnd(64)}  ${row.toString('latin1').replace(/[^ -~]/g, '.')}\n`
      })
      return `== ${name} ${bytes.length} bytes\n${rows.join('')}`
    })
    .join('')

/** Writes the files in such a text. */
export const writeFiles = (directory: string, text: string): void => {
  for (const section of text.split(/^== /m).slice(1)) {
    const [head = '', ...lines] = section.split('\n')
    const [name = '', size] = head.split(' ')
    mkdirSync(dirname(join(directory, name)), { recursive: true })
    if (size === undefined) writeFileSync(join(directory, name), lines.join('\n'))
    else {
      const bytes = Buffer.alloc(Number(size))
      for (const line of lines.filter((row) => row !== '')) bytes.write(line.slice(7, 71).trimEnd(), Number(line.slice(0, 5)), 'hex')
      writeFileSync(join(directory, name), bytes)
    }
  }
}
