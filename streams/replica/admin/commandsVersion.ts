import { namesText } from '../../../src/raft/autopilot/status.js'
import { versionsOfAll } from '../../../src/raft/rules/versions.js'
import { membersOf, stateMachineVersionOf } from '../../../src/raft/state/configuration.js'
import { type LeaderDraft, leads, type Server } from '../../../src/raft/state/server.js'
import type { Status } from './protocol.js'

/** The `stateMachineVersion` in force at `openRaft`. Only the leader knows who holds the next one back. */
export const commandsVersionOf = (server: Server): Pick<Status, 'version' | 'activation'> => {
  const { configuration } = server.log
  const version = stateMachineVersionOf(server.log.configurationAt(server.commitIndex))
  return { version: membersOf(configuration).length === 0 ? null : version, activation: leads(server) ? waitOf(server, version) : null }
}

const waitOf = (leader: LeaderDraft, inForce: number): Status['activation'] => {
  const versions = versionsOfAll(leader).map(({ stateMachineVersion = 1 }) => stateMachineVersion)
  const newest = Math.max(...versions)
  const members = membersOf(leader.log.configuration).flatMap(({ id }, i) => (versions[i]! < newest ? id : []))
  if (newest <= inForce || members.length === 0) return null
  const message = `stateMachineVersion ${newest} waits for ${namesText(members)}: start the new code there. Version ${inForce} stays in force, so you can still roll back.`
  return { _tag: 'Waiting', members, message }
}
