/** The kernel accepts connections for a process that stands still. So does a proxy whose target is gone. */
export const hungSentence = (waitedMs: number, advice = 'It may be suspended or blocked, so restart it if that lasts.'): string =>
  `Its process seems hung: it accepts the connection, but gives no answer within ${waitedMs} ms. ${advice} ` +
  'A proxy whose target is gone looks the same.'
