import { describe, expect, it } from '@jest/globals'
import { globSync, readFileSync } from 'node:fs'
import { stripTypeScriptTypes } from 'node:module'
import * as rxjs from 'rxjs'
import { type Example, examples, fileOf, undocumented } from './examples.js'
import { entries, importedAs, typeErrors } from './typeErrors.js'

/** The names that a program can import. This test loads the CommonJS build of rxjs, which has two more. */
const namesOfRxjs = Object.keys(rxjs).filter((name) => !['module', 'default'].includes(name) && name !== 'module.exports')
/**
 * An example that does not compile, to see that the test finds it. It is in the same program, because a program takes
 * seconds.
 */
const wrong: Example = { entry: 'index', name: 'wrong', code: 'createRaft(7)' }
const errors = typeErrors(new Map([...examples, wrong].map((example) => fileOf(example, namesOfRxjs))))
const isOfWrong = (error: string): boolean => error.startsWith('test/examples/index.wrong.ts')

describe('the examples in doc comments of exported names', () => {
  it('compile, with the names of their entry in scope', () => {
    expect(errors.filter((error) => !isOfWrong(error))).toEqual([])
  })

  it('are found, and one that does not compile is noticed', () => {
    expect(examples.map(({ entry, name }) => `${entry} ${name}`)).toContain('index createRaft')
    expect(errors.filter(isOfWrong)).toHaveLength(1)
  })
})

describe('the programs in examples/', () => {
  // NestJS needs decorators, and a bundler builds the .tsx of pages.
  it.each(globSync('examples/**/*.ts', { exclude: ['examples/nest', '**/node_modules'] }))('%s has only types that Node erases', (path) => {
    expect(() => stripTypeScriptTypes(readFileSync(path, 'utf8'))).not.toThrow()
  })
})

describe('doc comments', () => {
  it('exist for every function, class and constant', () => {
    expect(entries.flatMap((entry) => undocumented(entry).map((name) => `${importedAs(entry)} ${name}`))).toEqual([])
  })
})
