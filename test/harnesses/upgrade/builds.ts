import { execFileSync } from 'node:child_process'
import { existsSync, readFileSync, symlinkSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { commitOf } from '../../releases/commits.js'

/**
 * Builds another commit of this repository in `directory`, which is empty. Gives the path of its command. `commit` may
 * also be a folder that has a build.
 */
export const buildOf = (commit: string, directory: string): string => {
  if (existsSync(join(commit, 'dist'))) return resolve(commit, 'bin/rxraft.js')
  const files = execFileSync('git', ['archive', commitOf(commit)], { maxBuffer: 1 << 30 })
  execFileSync('tar', ['-x', '-C', directory], { input: files })
  const lockOf = (root: string): string => readFileSync(join(root, 'package-lock.json'), 'utf8')
  // The same packages need no second installation.
  if (lockOf(directory) === lockOf('.')) symlinkSync(resolve('node_modules'), join(directory, 'node_modules'))
  else execFileSync('npm', ['ci', '--ignore-scripts'], { cwd: directory, stdio: 'ignore' })
  execFileSync('npm', ['run', 'build'], { cwd: directory, stdio: 'ignore' })
  return join(directory, 'bin/rxraft.js')
}
