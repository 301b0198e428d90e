import type { Path } from '../../streams/replica/admin/dashboard.js'
import { dataAt } from './place.js'
import { keyText } from './texts.js'

/** Each key of a path leads to its part of the state. */
export const PathLinks = ({ path }: { readonly path: Path }) => (
  <span class="path">
    {path.map((key, at) => (
      <>
        {at > 0 && ' / '}
        <a href={dataAt(path.slice(0, at + 1))}>{keyText(key)}</a>
      </>
    ))}
  </span>
)
