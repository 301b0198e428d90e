// It waits for the majority in a loop. Nothing else can happen meanwhile, so no vote ever arrives.
import { make as makeRaft } from 'rxraft/lab'

export const make = (...parts) => {
  const raft = makeRaft(...parts)
  const start = (command) => {
    const started = raft.start(command)
    let applied = false
    raft.apply$.subscribe(() => (applied = true))
    while (started.isLeader && !applied);
    return started
  }
  return { ...raft, start }
}
