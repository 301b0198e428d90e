import type { Observable } from 'rxjs'
import { isAlarmed } from '../../../../src/products/service/hashCheck/hashCheck.js'
import type { HashChecked } from '../../service/hashCheck/checking.js'
import type { SimulationContext } from '../../../testing/simulate/context.js'

/** No fault of a simulation makes replicas differ. So the run fails if any store ever says so, however briefly. */
export const expectNoAlarm = (id: string, store$: Observable<HashChecked>, { observer }: SimulationContext): void =>
  void store$.subscribe(({ hashCheck }) => {
    if (isAlarmed(hashCheck))
      observer.fail('replicas that have applied the same log have the same hash', `${id} has ${JSON.stringify(hashCheck)}`)
  })
