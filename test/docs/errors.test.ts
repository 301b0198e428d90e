import { readdirSync, readFileSync } from 'node:fs'
import { expect, it } from '@jest/globals'
import type { KvHttpError } from '../../streams/base/http/listenError.js'
import type { ClientError } from '../../streams/products/kv/client/outcome.js'
import type { WatchError } from '../../streams/products/kv/watchError.js'
import type { StopReason } from '../../streams/server/life/stopReason.js'
import type { TransferError } from '../../streams/sinks/leadershipTransfer.js'
import type { MembershipError } from '../../streams/sinks/membershipProgress.js'
import type { ProposalError } from '../../streams/sinks/proposal.js'
import type { ReadError } from '../../streams/sinks/reading.js'
import type { DispatchError } from '../../streams/products/store/dispatch/dispatch.js'
import { apiEntries } from './api.js'

const entries = apiEntries()

it('docs/api describes every class of errors that the package exports', async () => {
  const files = readdirSync(new URL('../project/surface', import.meta.url)).map((name) => name.replace('.txt', ''))
  const modules = await Promise.all(files.map((entry) => import(`../../streams/${entry}.js`) as Promise<Record<string, unknown>>))
  const classes = modules.flatMap((module) =>
    Object.entries(module).flatMap(([name, value]) => (typeof value === 'function' && value.prototype instanceof Error ? [name] : [])),
  )
  expect(classes.length).toBeGreaterThan(15)
  expect(classes.filter((name) => !entries.some((entry) => entry.name === name && entry.description !== ''))).toEqual([])
})

type Failure = ClientError | DispatchError | MembershipError | ProposalError | ReadError | TransferError | WatchError

it('and every reason of them', () => {
  /** A new reason does not compile until it is here. No command ends as `NotStarted` any more. */
  const reasons: Record<Exclude<Failure['reason']['_tag'], 'NotStarted'> | StopReason['_tag'] | KvHttpError['_tag'], true> = {
    Aborted: true,
    AddressInUse: true,
    ChangeInFlight: true,
    Closed: true,
    Compacted: true,
    Corrupt: true,
    CrossShard: true,
    Declined: true,
    Denied: true,
    DifferentCommand: true,
    Disconnected: true,
    Failed: true,
    Indeterminate: true,
    InvalidChange: true,
    InvariantViolation: true,
    Killed: true,
    LeadsAlready: true,
    ListenFailed: true,
    Locked: true,
    NetworkFailed: true,
    NoAnswer: true,
    NoMajorityAnswers: true,
    NotBootstrapped: true,
    NotCaughtUp: true,
    NotInForce: true,
    NotLeader: true,
    NotVoter: true,
    OtherHistory: true,
    OtherLeader: true,
    Overloaded: true,
    Refused: true,
    StateMachineFailed: true,
    Stopped: true,
    StorageFailed: true,
    StorageFull: true,
    TermNotCommitted: true,
    Threw: true,
    TooManyKeys: true,
    TimedOut: true,
    TooSlow: true,
    Transferring: true,
    Unavailable: true,
    UnknownIncarnation: true,
    Unreadable: true,
    Unsupported: true,
    WrongIdentity: true,
  }
  const ofErrors = entries.filter(({ name, description }) => /^\w+(?:Error|Failure|Reason)\b/.test(name) && description !== '')
  const isDescribed = (tag: string): boolean =>
    ofErrors.some(({ name, description }) => name.endsWith(`.${tag}`) || description.includes(`\`${tag}\``))
  expect(Object.keys(reasons).filter((tag) => !isDescribed(tag))).toEqual([])
})

it('docs/kv/errors.md names every reason that the command line adds', () => {
  const page = readFileSync(new URL('../../docs/kv/errors.md', import.meta.url), 'utf8')
  const folder = new URL('../../cli/', import.meta.url)
  const forms = [/\b(?:refused|usage|unknown)\(\s*'(\w+)'/g, /_tag: '(\w+)',\s+message\b/g, /class (\w+) extends Error/g]
  const reasons = readdirSync(folder, { recursive: true, encoding: 'utf8' })
    .filter((name) => name.endsWith('.ts'))
    .map((name) => readFileSync(new URL(name, folder), 'utf8'))
    .flatMap((text) => forms.flatMap((form) => [...text.matchAll(form)]))
    .map(([, reason]) => reason)
    .filter((reason) => reason !== 'LabFailure') // Users see it as `Misbehaves` or `Unusable`.
  expect(reasons).toEqual(expect.arrayContaining(['Toothless', 'StateOnDisk']))
  expect(reasons.filter((reason) => !page.includes(`\`${reason}\``))).toEqual([])
})
