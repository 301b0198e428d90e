import { Connector } from '../../streams/base/http/connector.js'
import type { Settings } from '../config/settings.js'
import { credentialsOf } from './credentials.js'

/** Does `work` with connections that use the certificates in the settings, and closes them afterwards. */
export const connecting = async <A>(settings: Settings, work: (connector: Connector) => Promise<A>): Promise<A> => {
  const connector = new Connector({}, await credentialsOf(settings), settings.token)
  try {
    return await work(connector)
  } finally {
    connector.destroy()
  }
}
