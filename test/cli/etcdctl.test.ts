import { describe, expect, it } from '@jest/globals'
import { readFileSync } from 'node:fs'
import { nameHere } from '../../cli/etcdctl.js'
import { run } from '../../cli/program.js'
import { specs } from '../../cli/specs/all.js'

const page = readFileSync(new URL('../../docs/kv/etcd.md', import.meta.url), 'utf8')
const rowsUnder = (heading: string): ReadonlyArray<readonly [etcdctl: string, rxraft: string]> => {
  const section = page.split(/^#+ /m).find((text) => text.startsWith(`${heading}\n`))!
  return [...section.matchAll(/^\| `([^`]+)` \| (.+) \|$/gm)].map(([, theirs, ours]) => [theirs!, ours!] as const)
}

const said = async (...argv: ReadonlyArray<string>): Promise<string> => {
  const outcome = await run(argv, '0', () => undefined)
  return outcome === null || outcome._tag === 'Done' ? '' : outcome.message
}

describe('a command of etcdctl', () => {
  it('with the same name on the page is a command here', () => {
    const commands = specs.map(({ usage }) => usage.split(' ')[0])
    const rows = rowsUnder('Commands')
    expect(rows.length).toBeGreaterThan(3)
    expect(rows.filter(([theirs]) => !commands.includes(theirs.split(' ')[0]))).toEqual([])
    expect(rows.filter(([theirs]) => nameHere(theirs.split(' ')) !== null)).toEqual([])
  })

  it.each([
    ['endpoint health', "unknown command 'endpoint'; see `rxraft --help`\nIn rxraft, `etcdctl endpoint health` is `rxraft status`."],
    [
      'watch app/ --prefix',
      "unknown option '--prefix'; see `rxraft watch --help`\nIn rxraft, `etcdctl watch --prefix` is `rxraft watch PREFIX`.",
    ],
    ['get a --rev=5', /is `rxraft get KEY --revision REVISION`\.$/],
    ['lease timetolive 694d77aa9e38260f', /no action "timetolive": .*\nIn rxraft, .* is `rxraft lease show ID`\.$/],
    ['lease list', /no action "list": .*\nIn rxraft, .* is still `etcdctl lease list`, which works with rxraft\.$/],
    ['defrag --cluster', /In rxraft, `etcdctl defrag` is not needed: files shrink by themselves\.$/],
  ])('%s is answered with our name for it', async (line, sentence) => {
    expect(await said(...line.split(' '))).toMatch(sentence)
  })

  it('no other mistake is', async () => {
    expect(await said('endpoints')).toBe("unknown command 'endpoints'; see `rxraft --help`")
  })
})
