import { execFile } from 'node:child_process'
import type { Asked } from './userCommands.js'

/** Compares what `etcdctl` prints at both targets, command by command. Returns the differences. */
export const compareOutputs = async (
  program: string,
  etcd: number,
  ours: number,
  commands: ReadonlyArray<Asked>,
): Promise<ReadonlyArray<string>> => {
  const differences: string[] = []
  for (const asked of commands) {
    const [theirs, here] = await Promise.all([etcd, ours].map((port) => outputOf(program, port, asked)))
    if (theirs !== here) differences.push(`etcdctl ${asked.command} (${asked.as ?? 'no user'})\netcd: ${theirs}\nhere: ${here}`)
  }
  return differences
}

/** What a command prints and how it ends, without what must differ: times, ports, terms, and ids with their signs. */
const outputOf = (program: string, port: number, { as: user, command }: Asked): Promise<string> =>
  new Promise((resolve) => {
    const words = command.split(' ').map((word) => (word === '""' ? '' : word))
    const who = user === undefined ? [] : [`--user=${user}`]
    const child = execFile(program, [`--endpoints=127.0.0.1:${port}`, ...who, ...words], (error, stdout, stderr) =>
      resolve(comparable(`${stdout}${stderr}exit ${error === null ? 0 : String(error.code)}`)),
    )
    child.stdin?.end('new\n')
  })

const comparable = (output: string): string =>
  output
    // An old etcdctl prints each error a second time.
    .replace(/^\{"level":.*\n/gmu, '')
    .replace(/\d{4}-\d\d-\d\dT[\d:.]+Z?|took (= )?[\d.]+[µm]?s/gu, 'TIME')
    .replace(/127\.0\.0\.1:\d+/gu, 'ADDRESS')
    .replace(/("?raft_?term"? ?: ?)\d+/giu, '$1TERM')
    .replace(/0x[0-9a-f]+|-?\b[0-9a-f]{16}\b|-?\d{15,}/gu, 'ID')
