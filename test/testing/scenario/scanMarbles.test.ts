import { expect, it } from '@jest/globals'
import { filter, groupBy, map, mergeMap, skip } from 'rxjs'
import { json, scanMachine } from 'rxraft'
import { marbles, type MarbleSearch, searchMarbles } from 'rxraft/testing'

const sum = scanMachine((total: number, n: number) => total + n, 0)

it('a diagram proposes with idempotency keys, and has outcomes() as a row', () => {
  const diagram = `
    cluster     1
    n1 timeout  4ms

    n1 client   ------1--1--2---
    n1 answer   ------=--=--=---
    n1 state    ------1-----3---
  `
  marbles(diagram, {
    stateMachine: sum,
    idempotencyKey: String,
    rows: { state: (server) => server.outcomes().pipe(map(({ state }) => state)) },
  })
})

it('a search finds a double payment without keys, and none with them', () => {
  const payments: MarbleSearch<{ paid: { index: number; command: number } }, number, number, number> = {
    stateMachine: sum,
    commands: { a: 1, b: 2 },
    runs: 30,
    rows: { paid: (server) => server.outcomes().pipe(filter((change) => change.outcome === 'Applied')) },
    never: ({ paid }) =>
      paid.pipe(
        groupBy(({ value }) => value.command),
        mergeMap((same$) =>
          same$.pipe(
            groupBy(({ value }) => value.index),
            skip(1),
          ),
        ),
      ),
  }
  const cluster = 'cluster  3 defaults\ncolumn  50ms'
  expect(() => searchMarbles(cluster, payments)).toThrow('This test repeats it')
  expect(searchMarbles(cluster, { ...payments, idempotencyKey: String })).toEqual({ runs: 30 })
})

it('a key needs a scanMachine', () => {
  expect(() => marbles('cluster  1\nn1 role  f-', { codec: json(), idempotencyKey: String })).toThrow('needs a scanMachine')
})
