/** The kernel accepts connections for a process that stands still. So the machine and the network are not the cause. */
export const hungSentence = (waitedMs: number): string =>
  `Its process is hung: it accepts the connection, but gives no answer within ${waitedMs} ms. ` +
  'It is suspended, or its event loop is blocked. Restart it if that lasts.'
