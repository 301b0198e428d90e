import type { TraceEventOf } from '../line.js'
import type { ThesisSettings } from './model.js'

/* The settings of a server, as its first line has them. */

type Setting = TraceEventOf<'Started'>['settings'][string]

const isSpan = (setting: Setting | undefined): setting is ThesisSpan => typeof setting === 'object' && setting !== null && 'min' in setting
type ThesisSpan = Pick<ThesisSettings, 'min' | 'max'>

export const thesisSettings = ({
  preVote,
  checkQuorum,
  leases,
  electionTimeoutMs,
  diskStallMs,
  stateMachineVersion,
  holdsVersion,
  oneWayCommits,
  tolerateSlowness,
  drawsTerms,
}: TraceEventOf<'Started'>['settings']): ThesisSettings => ({
  preVote: preVote === true,
  checkQuorum: checkQuorum === true,
  leases: (leases ?? null) !== null,
  diskStallMs: typeof diskStallMs === 'number' ? diskStallMs : Number.POSITIVE_INFINITY,
  stateMachineVersion: typeof stateMachineVersion === 'number' ? stateMachineVersion : 1,
  holdsVersion: holdsVersion === true,
  oneWayCommits: oneWayCommits === true,
  tolerateSlowness: tolerateSlowness === true,
  drawsTerms: drawsTerms === true,
  ...(isSpan(electionTimeoutMs) ? electionTimeoutMs : { min: 0, max: 0 }),
})
