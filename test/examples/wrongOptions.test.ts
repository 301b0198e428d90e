import { expect, it } from '@jest/globals'
import { typeErrors } from './typeErrors.js'

const head = `
  import { answer, createRaft, decline, scanMachine, type ScanServer } from 'rxraft'
  import { openRaft } from 'rxraft/node'
  const stateMachine = scanMachine((state: { sum: number }, n: number) => (n < 0 ? decline('negative') : answer((state.sum += n))), { sum: 0 })
`
const calls = {
  enough: "export const server: ScanServer<number, { sum: number }> = createRaft({ id: 'n1', network, storage, stateMachine })",
  createRaft: "createRaft({ id: 'n1', network, storage, stateMachine,\nheal: true })",
  openRaft: "await openRaft({ id: 'n1', peers: 'local', data: 'data', stateMachine,\nidempotencyKeys: { keepMs: '1' } })",
}

it('`ScanServer<Command, State>` is enough, and the compiler marks the line of a wrong option, and not that of the scan', () => {
  const errors = typeErrors(new Map(Object.entries(calls).map(([name, call]) => [name, head + call])))
  expect(errors.map((error) => error.split(' ')[0])).toEqual(['createRaft:6', 'openRaft:6'])
}, 120_000)
