import { type Check, text } from '../../../src/options/checks.js'
import { InvalidOption } from '../../../src/options/invalidOption.js'

/** The address of a WebSocket. */
export const webSocketUrl: Check = (name, value) => {
  text(name, value)
  if (!/^wss?:\/\/[^#]*$/.test(value as string) || !URL.canParse(value as string))
    throw new InvalidOption(name, `must begin with ws:// or wss:// and be an address, not ${JSON.stringify(value)}`)
}
