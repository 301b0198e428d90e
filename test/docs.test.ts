import { describe, expect, it } from '@jest/globals'
import { blocksIn } from './examples/blocks.js'
import { root, typeErrors } from './examples/typeErrors.js'

const blocks = blocksIn(root)
/**
 * A block that does not compile, to see that the test finds it. It is in the same program, because a program takes
 * seconds.
 */
const wrong = ['docs/wrong.md.1.ts', "\nimport { createRaft } from 'rxraft'\ncreateRaft(7)\n"] as const
const errors = typeErrors(new Map([...blocks, wrong]))
const isOfWrong = (error: string): boolean => error.startsWith('docs/wrong.md.1.ts:3 ')

describe('the blocks of code on the pages', () => {
  it('compile as they stand, with the imports that they show', () => {
    expect(errors.filter((error) => !isOfWrong(error))).toEqual([])
  })

  it('are found, and one that does not compile is noticed', () => {
    expect(blocks.size).toBeGreaterThan(10)
    expect(errors.filter(isOfWrong)).toHaveLength(1)
  })
})
