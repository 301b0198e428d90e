import { execFileSync } from 'node:child_process'
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join, resolve } from 'node:path'
import { afterEach, beforeEach, expect, it } from '@jest/globals'

let root: string
const run = (program: string, args: string[], SINCE = '') =>
  execFileSync(program, args, { cwd: root, encoding: 'utf8', env: { ...process.env, SINCE }, stdio: 'pipe' })
const commit = () => {
  run('git', ['add', '--all'])
  run('git', ['-c', 'user.name=a', '-c', 'user.email=a@example.org', 'commit', '--allow-empty', '--message=a'])
}
const write = (path: string, text = 'changed') => {
  mkdirSync(dirname(join(root, path)), { recursive: true })
  writeFileSync(join(root, path), text)
}
const changed = (kind: string, since?: string) =>
  run(process.execPath, [resolve('tools/changed.js'), kind], since)
    .split('\n')
    .slice(0, -1)

beforeEach(() => {
  root = mkdtempSync(join(tmpdir(), 'rxraft-changed-'))
  run('git', ['init'])
  const tests = ['top', 'log/a', 'log/quick', 'log/long', 'log/deep/b', 'e2e/c', 'products/store/query/d', 'tools/f']
  for (const path of [...tests.map((name) => `test/${name}.test.ts`), 'marbles/g.test.ts', 'src/log/old.ts']) write(path, 'first')
  write('test/quick.txt', 'test/log/quick.test.ts\n')
  write('test/release.txt', 'test/log/long.test.ts\n')
  commit()
  commit()
})
afterEach(() => rmSync(root, { recursive: true }))

it.each([
  ['src/log/x.ts', ['test/log/a.test.ts']],
  ['streams/log/without/tests/x.ts', ['test/log/a.test.ts']],
  ['test/log/deep/helper.ts', ['test/log/deep/b.test.ts']],
  ['src/x.ts', ['test/top.test.ts']],
  ['streams/products/store/react/x.ts', ['test/products/store/query/d.test.ts', 'test/top.test.ts']],
  ['marbles/elections.txt', ['marbles/g.test.ts']],
  ['test/e2e/helper.ts', []],
  ['test/e2e/c.test.ts', ['test/e2e/c.test.ts']],
  ['test/log/long.test.ts', ['test/log/long.test.ts']],
])('a change of %s is checked by %j, beside the quick tests', (path, tests) => {
  write(path)
  expect([changed('files'), changed('tests')]).toEqual([[path], tests])
})

it.each([
  [['streams/products/kv/x.ts'], ['test/products/kv/k.test.ts']],
  [
    ['streams/products/kv/x.ts', 'streams/loop/x.ts'],
    ['test/loop/l.test.ts', 'test/products/kv/k.test.ts'],
  ],
])('a change of %j reaches the quick tests %j', (paths, reached) => {
  const quick = ['test/loop/l.test.ts', 'test/products/kv/k.test.ts']
  for (const test of quick) write(test)
  write('test/quick.txt', quick.join('\n'))
  commit()
  commit()
  for (const path of paths) write(path)
  expect(changed('quick')).toEqual(reached)
})

it('the tests that read the whole source run after any change of TypeScript', () => {
  write('test/project/tidy.test.ts')
  commit()
  commit()
  write('marbles/elections.txt')
  expect(changed('tests')).not.toContain('test/project/tidy.test.ts')
  write('src/log/x.ts')
  expect(changed('tests')).toContain('test/project/tidy.test.ts')
})

it('a deleted file is not linted, and the tests of its folder run', () => {
  rmSync(join(root, 'src/log/old.ts'))
  expect([changed('files'), changed('tests')]).toEqual([[], ['test/log/a.test.ts']])
})

it('the change is what is not committed, or else the last commit, or all since SINCE', () => {
  write('src/a.ts')
  commit()
  expect(changed('files')).toEqual(['src/a.ts'])
  write('src/größe b.ts')
  expect(changed('files')).toEqual(['src/a.ts', 'src/größe b.ts'])
  run('git', ['add', '--all'])
  expect([changed('files'), changed('files', 'HEAD~')]).toEqual([['src/größe b.ts'], ['src/a.ts', 'src/größe b.ts']])
  expect(() => changed('files', 'no-such-commit')).toThrow('no-such-commit')
})
