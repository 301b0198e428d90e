import { expect, it } from '@jest/globals'
import { pages } from './pages.js'

it('the pages directly under docs/ have fewer than 60,000 words, as `wc -w` counts them', () => {
  const words = pages()
    .filter(({ path }) => /^docs\/[^/]+\.md$/.test(path))
    .flatMap(({ text }) => text.match(/\S+/g) ?? [])
  expect(words.length).toBeLessThan(60_000)
})
