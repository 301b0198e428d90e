import { describe, expect, it } from '@jest/globals'
import { readFileSync, writeFileSync } from 'node:fs'
import { fileURLToPath } from 'node:url'
import { types as nodeTypes } from 'node:util'
import { specs } from '../../cli/specs/all.js'
import { flagOf } from '../../cli/config/names.js'
import { routeOf } from '../../streams/api/rest/routes.js'
import { apiOf } from '../releases/api.js'
import { lacking } from '../releases/lacking.js'

/** The names that a user can import, by entry of the package. */
const entries = ['index', 'core', 'kv', 'node', 'testing', 'lab', 'sinks', 'etcd', 'store', 'ws', 'react', 'level'].map((name) => ({
  entry: name === 'index' ? 'rxraft' : `rxraft/${name}`,
  source: `../../streams/${name}.js`,
  golden: `./surface/${name}.txt`,
}))

const fileOf = (relative: string): string => fileURLToPath(new URL(relative, import.meta.url))
const linesOf = (relative: string): ReadonlyArray<string> => readFileSync(fileOf(relative), 'utf8').trimEnd().split('\n')

const api = apiOf(fileOf('../..'))

/** The types that an entry exports, those of a namespace by their path: `type kv.Store`. */
const typesOf = (entry: string): ReadonlyArray<string> =>
  api.flatMap((line) => (line.startsWith(`${entry} type `) ? [`type ${line.split(' ')[2]}`] : []))

/** The values that a module exports, those of a namespace by their path: `kv.emptyStore`. */
const valuesIn = (module: object, path: string): ReadonlyArray<string> =>
  Object.entries(module).flatMap(([name, value]) => [
    `${path}${name}`,
    ...(nodeTypes.isModuleNamespaceObject(value) ? valuesIn(value as object, `${path}${name}.`) : []),
  ])

const valuesOf = async (source: string): Promise<ReadonlyArray<string>> => valuesIn((await import(source)) as object, '')

describe('the public names', () => {
  it.each(entries)('of $entry are those in the list', async ({ entry, source, golden }) => {
    // The root entry still has the namespace `kv`, whose members are listed where it is at home.
    const isHere = (name: string): boolean => entry !== 'rxraft' || !name.includes('.')
    const all = [...[...(await valuesOf(source))].sort(), ...[...typesOf(entry)].sort()]
    const names = all.filter(isHere).map((name) => `${name}\n`)
    if (process.env['GOLDEN'] === 'write') writeFileSync(fileOf(golden), names.join(''))
    // A difference is either a mistake or needs a line in the CHANGELOG. `GOLDEN=write` accepts it.
    expect(names.join('')).toBe(readFileSync(fileOf(golden), 'utf8'))
  })

  it('of the root entry are those that an application needs: at most 165, beside those of the first release', () => {
    const source = readFileSync(fileOf('../../streams/index.ts'), 'utf8')
    const names = linesOf('./surface/index.txt').map((name) => name.replace('type ', ''))
    expect(names.filter((name) => new RegExp(`\\b${name}\\b`).test(source)).length).toBeLessThanOrEqual(165)
  })
})

const advice =
  'Programs and scripts of that release use them. Keep each as a thin alias in streams/former/, beside the new name: docs/inside/compatibility.md says how.'
const withAdvice = (gone: ReadonlyArray<string>): ReadonlyArray<string> => (gone.length === 0 ? gone : [...gone, advice])

/** The lists of releases are never changed. */
describe.each(['f6864a5', 'bc0cd008', '131b461f', '8c9c6284', 'd0dd6440', 'dd28607e', '1ff1c22b', '3303dfab', '1cffdff3'])(
  'what the release %s offered is there',
  (release) => {
    const offered = linesOf(`../releases/${release}.txt`)

    it('every name, every option and every member', () => {
      expect(
        lacking(
          offered.filter((line) => line.startsWith('rxraft')),
          api,
        ),
      ).toEqual([])
    })

    it('every command and flag', () => {
      const flagsOf = ({ usage, options, settings }: (typeof specs)[number]): string => {
        const own = options.map(([flags]) => /--[\w-]+/.exec(flags)![0])
        const shared = settings.flatMap((name) => [flagOf(name), flagOf(name).replace('--', '--no-')])
        return ['command', usage.split(' ')[0], '--config', '--json', ...own, ...shared].join(' ')
      }
      const commands = offered.filter((line) => line.startsWith('command'))
      expect(withAdvice(lacking(commands, specs.map(flagsOf)))).toEqual([])
    })

    it('every path over HTTP', () => {
      const isThere = (route: string): boolean => {
        const [, method = '', path = ''] = route.split(' ')
        return 'route' in routeOf(method, path)
      }
      const routes = offered.filter((line) => line.startsWith('http'))
      expect(routes.length).toBeGreaterThan(10)
      expect(withAdvice(routes.filter((route) => !isThere(route)))).toEqual([])
    })
  },
)
