import { execFileSync } from 'node:child_process'

/** The files that are new or differ since a commit, committed or not. A file that has only moved does not count. */
export const changedSince = (root: string, commit: string): ReadonlySet<string> => {
  const git = (...args: ReadonlyArray<string>): ReadonlyArray<string> =>
    execFileSync('git', args, { cwd: root, encoding: 'utf8' }).split('\0')
  const tracked = git('diff', '-z', '--name-only', '--find-renames=100%', '--diff-filter=AM', commit, '--')
  return new Set([...tracked, ...git('ls-files', '-z', '--others', '--exclude-standard')].filter((path) => path !== ''))
}
