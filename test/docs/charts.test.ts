import { readFileSync } from 'node:fs'
import { describe, expect, it } from '@jest/globals'
import { bars } from '../../bench/charts/bars.js'
import { chartsOf, Results, resultsFile } from '../../bench/charts/charts.js'

describe('the charts', () => {
  const results = Results.parse(JSON.parse(readFileSync(resultsFile, 'utf8')))

  it.each(Object.entries(chartsOf(results)))('%s is what `npm run harness -- charts` draws', (file, svg) => {
    expect(readFileSync(file, 'utf8')).toBe(svg)
  })

  it('draws bars in proportion to their values', () => {
    const svg = bars({ title: '', note: '', names: ['a', 'b'], panels: [{ title: '', values: [100, 400] }] })
    const [short, long] = Array.from(svg.matchAll(/class="(?:own|other)".* width="(\d+)"/g), ([, width]) => Number(width))
    expect(long! / short!).toBe(4)
  })
})
