/** Refused: this server has stopped, so nothing was done, and nothing will be. Ask another server. */
export interface Stopped {
  readonly _tag: 'Stopped'
}

export const stopped: Stopped = { _tag: 'Stopped' }

export const stoppedSentence = 'This server has stopped, and nothing was done: `stopped$` says why. Ask another server, or make a new one.'
