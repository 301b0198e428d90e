import { readFileSync } from 'node:fs'
import { describe, expect, it } from '@jest/globals'
import type { CommandSpec } from '../../cli/command.js'
import { described, flagOf, settingNames, variableOf } from '../../cli/config/names.js'
import { specs } from '../../cli/specs/all.js'
import { manualPages, pages } from './pages.js'

const nameOf = ({ usage }: CommandSpec): string => usage.split(' ')[0]!
const flagsIn = (text: string): ReadonlyArray<string> => text.match(/(?<=^|[\s[])--[a-z][\w-]*/g) ?? []
/** Every flag that a command takes. */
const flagsOf = ({ settings, options }: CommandSpec): ReadonlyArray<string> => [
  ...['--json', '--config', '--help'],
  ...settings.flatMap((name) => [flagOf(name), flagOf(name).replace('--', '--no-')]),
  ...options.flatMap(([flags]) => flagsIn(flags)),
]

/** The command lines of `rxraft` in a text: in blocks for a shell, and between backticks where they name a command. */
const linesIn = (text: string): ReadonlyArray<string> => {
  const blocks = [...text.matchAll(/^ *```sh\n([\s\S]*?)^ *```/gm)].map(([, block = '']) => block.replaceAll('\\\n', ' '))
  const inBlocks = [...blocks.join('\n').matchAll(/(?:^ *|\$\(|do |-- |\* {2}rxraft {2})(?:npx )?rxraft (.*)/gm)]
  const inProse = [...text.matchAll(/`(?:npx )?rxraft ([^`\n]+)`/g)].filter(([, said = '']) =>
    specs.some((spec) => nameOf(spec) === said.split(' ')[0]),
  )
  return [...inBlocks, ...inProse].map(([, said = '']) => said.replace(/ #.*| -- .*|[|>;&)].*/, '').trim())
}

/** What is wrong with a command line. */
const mistakesIn = (line: string): ReadonlyArray<string> => {
  const [command = ''] = line.split(' ')
  if (!/^[a-z]+$/.test(command)) return []
  const spec = specs.find((spec) => nameOf(spec) === command)
  if (spec === undefined) return [`no command ${command}`]
  return flagsIn(line).filter((flag) => !flagsOf(spec).includes(flag))
}

const manual = [...pages().filter(({ path }) => path === 'README.md'), ...manualPages()]

describe('command lines on the pages', () => {
  it('use commands and flags that exist', () => {
    const lines = manual.flatMap(({ path, text }) => linesIn(text).map((line) => ({ path, line })))
    expect(lines.length).toBeGreaterThan(150)
    const wrong = lines.flatMap(({ path, line }) => mistakesIn(line).map((mistake) => `${path}: ${mistake} in rxraft ${line}`))
    expect(wrong).toEqual([])
  })

  it('a mistake is noticed', () => {
    const text = '```sh\nrxraft puts a\n```\n`rxraft get a --previx b` and `rxraft lock a -- b --c`'
    expect(linesIn(text).flatMap(mistakesIn)).toEqual(['no command puts', '--previx'])
  })

  it('show every command', () => {
    const shown = new Set(manual.flatMap(({ text }) => linesIn(text)).map((line) => line.split(' ')[0]))
    expect(specs.map(nameOf).filter((name) => !shown.has(name))).toEqual([])
  })
})

describe('docs/kv/cli.md', () => {
  const page = readFileSync(new URL('../../docs/kv/cli.md', import.meta.url), 'utf8')

  it('has a row for every setting, with its name in the file, its variable and its flag', () => {
    const isOn = (name: keyof typeof described): boolean => 'isOn' in described[name]
    const rows = page.split('\n').filter((line) => line.startsWith('| `"'))
    const missing = settingNames.filter((name) => {
      const flag = isOn(name) ? flagOf(name).replace('--', '--no-') : flagOf(name)
      const row = rows.find((line) => line.includes(`\`"${name}": `) || line.includes(`, \`"${name}": `))
      return row === undefined || !row.includes(`\`${variableOf(name)}`) || !row.includes(`\`${flag}\``)
    })
    expect(missing).toEqual([])
    const named = rows.flatMap((line) => [...line.matchAll(/`"(\w+)": /g)].map(([, name]) => name!))
    expect(named.filter((name) => !(name in described))).toEqual([])
  })
})
