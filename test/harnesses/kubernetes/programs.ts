import { spawnSync } from 'node:child_process'
import { say } from '../../../bench/report.js'

/** The package of conda-forge that has each program. */
const packages = { 'kube-apiserver': 'kubernetes-server', kubectl: 'kubernetes-client', 'docker-compose': 'docker-compose' }

/** Ends the process with 2 if a program is not on the path, and says how to get it. */
export const requirePrograms = (...programs: ReadonlyArray<keyof typeof packages>): void => {
  const missing = programs.filter((program) => spawnSync(program, ['--help'], { stdio: 'ignore' }).error !== undefined)
  for (const program of missing) say(`Put ${program} on the PATH. The package ${packages[program]} of conda-forge has it.`)
  if (missing.length > 0) process.exit(2)
}
