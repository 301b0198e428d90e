import { type Scene, scenes } from './scenes.js'

/** The code by which a server judges the others, or moves the lead. Two faults at once show its mistakes. */
export const judgingCode = [
  'src/raft/autopilot/',
  'src/raft/beside/',
  'src/raft/conditions.ts',
  'src/raft/handOver.ts',
  'src/raft/successors.ts',
  'streams/replica/autopilot/',
  'streams/server/lead/',
]

/**
 * The scenes of the release check. Of the pairs it has a tenth, which the hash of the commit chooses, unless the
 * judging code is among the changed files.
 */
export const releaseScenes = (changed: ReadonlySet<string>, commit: string): ReadonlyArray<Scene> => {
  if (changed.values().some((path) => judgingCode.some((code) => path.startsWith(code)))) return scenes
  const tenth = Number.parseInt(commit.slice(0, 8), 16) % 10
  return [...scenes.filter(({ isPair }) => !isPair), ...scenes.filter(({ isPair }) => isPair).filter((_, i) => i % 10 === tenth)]
}
