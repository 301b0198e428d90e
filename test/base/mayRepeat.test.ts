import { expect, it } from '@jest/globals'
import { IdempotencyError, MembershipError, ProposalError, ReadError, ReducerError, TransferError } from 'rxraft'
import { ActivationError, DispatchError, QueryError } from 'rxraft/store'
import { ClientError } from '../../streams/products/kv/client/outcome.js'

type Reason = string | { _tag: string; [field: string]: unknown }
const full = { _tag: 'Overloaded', limit: 'maxProposals' }
const tooLong = { _tag: 'Overloaded', limit: 'maxCommandBytes' }
const refusal = (_tag: string) => ({ _tag: 'Refused', refusal: { _tag } })

it.each<[new (reason: never, message: never) => { mayRepeat: boolean }, Reason[], Reason[]]>([
  [ProposalError, ['NotLeader', 'Transferring', 'Stopped', 'Aborted', full], ['Indeterminate', tooLong]],
  [ReducerError, [], ['Threw', 'Declined']],
  [IdempotencyError, ['TooManyKeys', 'NotInForce'], ['DifferentCommand']],
  [ReadError, ['NotLeader', 'Aborted', 'Stopped'], []],
  [TransferError, ['NotLeader', 'TimedOut', 'NoAnswer'], ['Indeterminate', 'LeadsAlready', 'NotVoter']],
  [MembershipError, ['ChangeInFlight', 'Stopped', full], ['Indeterminate', { _tag: 'InvalidChange', why: 'NothingToChange' }]],
  [
    DispatchError,
    ['NotLeader', 'NotInForce', 'Aborted', 'Stopped', 'TooManyKeys', full],
    ['Indeterminate', 'DifferentCommand', 'Declined', 'Threw', 'Refused', tooLong],
  ],
  [QueryError, ['Aborted', { _tag: 'Refused', reason: 'TooMany' }], [{ _tag: 'Refused', reason: 'Denied' }]],
  [ActivationError, ['Waiting', 'Aborted'], ['Failed', 'NotDeployed']],
  [ClientError, ['Unavailable', 'Overloaded', 'Aborted', refusal('DiskAlarm')], ['Indeterminate', 'Denied', refusal('KeyTooLong')]],
])('%p says whether its call may be repeated', (Class, passing, lasting) => {
  const mayRepeat = (reason: Reason) =>
    new Class((typeof reason === 'string' ? { _tag: reason } : reason) as never, undefined as never).mayRepeat
  expect([...passing, ...lasting].filter(mayRepeat)).toEqual(passing)
})
