import { describe, expect, it } from '@jest/globals'
import { concatMap, defer, EMPTY, filter, ignoreElements, interval, NEVER } from 'rxjs'
import { type InputRows, marbles, marblesAsync, searchMarbles } from 'rxraft/testing'

const heard = (_: unknown, { hot }: InputRows) => hot('beats')

describe('an input of the test', () => {
  it('reaches every server that runs, with its values, its lists and its end', () => {
    const diagram = `
      cluster   2
      beats     a-b-*--a--|-
      n2 runs   ^--!-^---!-^
      n1 heard  a-b-*--a--|-
      n2 heard  a-b----a---|
      where     * = ab
    `
    const values: unknown[] = []
    const rows = {
      heard,
      kept: (server: unknown, inputs: InputRows) => heard(server, inputs).pipe(filter((value) => values.push(value) < 0)),
    }
    marbles(diagram, { values: { a: { worker: 'ann' } }, rows })
    expect(values.slice(0, 3)).toEqual([{ worker: 'ann' }, { worker: 'ann' }, 'b'])
  })

  it('runs in the process of its server, so a crash ends the timers that it has started', async () => {
    const saved: string[] = []
    const save = async (id: string) => {
      await new Promise((resolve) => setTimeout(resolve, 4))
      return saved.push(id)
    }
    await marblesAsync('cluster  2\nbeats  -a------\nn2 runs  ^--!\nn1 job  -----1--', {
      rows: { job: ({ id }, { hot }) => hot('beats').pipe(concatMap(() => save(id))) },
    })
    expect(saved).toEqual(['n1'])
  })

  it.each([
    ['cluster  1\ncolum  5ms\nn1 role  f--', {}, "there is no row colum, and no function of the option `rows` calls hot('colum')"],
    ['cluster  1\nn1 role  f--', { rows: { heard } }, 'there is no input beats'],
    ['cluster  1\nbeats  a\nbeats  b\nn1 role  f--', { rows: { heard } }, 'beats: this row is there twice'],
  ])('%j fails', (diagram, options, sentence) => {
    expect(() => marbles(diagram, options)).toThrow(sentence)
  })

  it('is the same in each run of a search, and stands in its counterexample', () => {
    const search = () => searchMarbles('cluster  3\nbeats  --*-\nwhere  * = ab', { rows: { heard }, never: ({ heard }) => heard })
    expect(search).toThrow(/beats +--\*-\n[^]*n1 heard +--\*[^]*where +\* = ab/)
  })
})

describe('a row that only runs a job', () => {
  const options = { never: () => NEVER, runs: 3 }

  it('does not fail a search', () => {
    expect(searchMarbles('cluster  3', { ...options, rows: { job: () => interval(5).pipe(ignoreElements()) } })).toEqual({ runs: 3 })
  })

  it('fails it if the rule reads it, or if it hangs at a promise', () => {
    expect(() => searchMarbles('cluster  3', { runs: 3, rows: { job: () => EMPTY }, never: ({ job }) => job })).toThrow('job never emitted')
    expect(() => searchMarbles('cluster  3', { ...options, rows: { job: () => defer(() => Promise.resolve()) } })).toThrow(
      'searchMarblesAsync',
    )
  })
})
