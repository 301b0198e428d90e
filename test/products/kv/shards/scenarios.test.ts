import { expect, it } from '@jest/globals'
import { stories } from './scenarios.js'

it.each(Object.keys(stories))('%s', (name) => {
  expect(stories[name]!(1)).toBeNull()
})
