import { scanMachine } from 'rxraft'
import { simulate } from 'rxraft/testing'

const stateMachine = scanMachine((sum: number, n: number) => sum + n, 0)
const workload = () => ({ stateMachine, command: () => 1 })
export const run = simulate(7, { servers: 3, forMs: 30_000, workload })
