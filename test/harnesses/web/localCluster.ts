import { strict as assert } from 'node:assert'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { freePortBase, run, start } from '../../e2e/processes.js'

/** Makes pipes pass for a terminal, and ends each frame with a line break. */
const terminal = `Object.assign(process.stdout, { isTTY: true, columns: 100, rows: 30 })
  Object.assign(process.stdin, { isTTY: true, setRawMode() {} })
  const write = process.stdout.write.bind(process.stdout)
  process.stdout.write = (frame) => write(frame + '\\n')`

/** Runs `rxraft start` in a terminal, and lets n1 lead. */
export const startLocalCluster = async () => {
  const cwd = await mkdtemp(join(tmpdir(), 'rxraft-web-'))
  const base = await freePortBase()
  const ports = ['--port-base', String(base)]
  const running = start(['start', ...ports, '--election-timeout-ms', '2000-3000'], {
    cwd,
    env: { NO_COLOR: '1', NODE_OPTIONS: `--import=data:text/javascript,${encodeURIComponent(terminal)}` },
  })
  const operate = async (args: ReadonlyArray<string>, stdin = ''): Promise<void> => {
    const { code, stderr } = await run([...args, ...ports], { cwd, stdin })
    assert.equal(code, 0, stderr)
  }
  if (!/n1 +won term /.test(await running.says(/n\d +won term /))) await operate(['transfer', '--to', 'n1'])
  return {
    running,
    operate,
    urlOf: (number: number): string => `http://127.0.0.1:${base + number}`,
    press: (key: string): void => void running.child.stdin?.write(key),
    close: async (): Promise<void> => {
      await running.kill('SIGKILL')
      await rm(cwd, { recursive: true, force: true })
    },
  }
}
