import { map, type Observable, of, take } from 'rxjs'
import { givenParts } from '../../../../../src/products/kv/shards/map.js'
import { type HttpAnswer, json } from '../../../../base/http/answer.js'
import { jsonOfParts } from '../../json/events.js'
import { noSuchPath } from '../refused.js'
import type { Asked } from '../route.js'

/** The parts that have a group of their own, as far as this machine knows. No group needs a majority for this. */
export const partsNow = ({ context: { options } }: Asked): Observable<HttpAnswer> =>
  options.groups === null
    ? of(noSuchPath)
    : options.groups.map$.pipe(
        take(1),
        map((shards) => json(200, JSON.parse(jsonOfParts({ parts: givenParts(shards) })) as object)),
      )
