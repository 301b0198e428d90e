import { mergeMap, type Observable } from 'rxjs'
import type { Gateway } from '../gateway/gateway.js'
import type { StoreUsers } from '../auth/storeUsers.js'
import type { ReportedStage } from '../reportedStage.js'
import type { Membership } from '../../../server/contract/membershipRequest.js'
import { failure } from './status.js'

/** Begins a change of members for the user of a token. Emits its stages. Fails with a `Status` if no leader took it. */
export type ChangeMembers = (change: Membership, token: string | null) => Observable<ReportedStage>

export interface MemberChangesOptions {
  readonly gateway: Pick<Gateway, 'changeMembers'>
  readonly users: Pick<StoreUsers, 'userOf'>
  readonly answerTimeoutMs: number
}

/** Changes of members, by the leader. */
export const memberChanges =
  ({ gateway, users, answerTimeoutMs: timeoutMs }: MemberChangesOptions): ChangeMembers =>
  (change, token) => {
    const user = users.userOf(token) ?? null
    if (user === 'InvalidToken') throw failure('InvalidAuthToken')
    return gateway.changeMembers({ change, user, timeoutMs }).pipe(
      mergeMap((outcome): Observable<ReportedStage> => {
        switch (outcome._tag) {
          case 'Begun':
            return outcome.stage$
          case 'AuthRefused':
            throw failure(outcome.reason)
          case 'Overloaded':
            throw failure('TooManyRequests')
          case 'NoLeader':
            throw failure('NoLeader')
          case 'Indeterminate':
            throw failure('Timeout')
        }
      }),
    )
  }
