/**
 * The commands of etcdctl that have another name here, or none, with what to say instead.
 * A flag is in a row if it is the difference.
 */
export const namesHere: Readonly<Record<string, string>> = {
  'watch --prefix': '`rxraft watch PREFIX`',
  'watch --rev': '`rxraft watch PREFIX --from REVISION`',
  'get --rev': '`rxraft get KEY --revision REVISION`',
  'get --from-key': '`rxraft get --prefix ""`',
  compaction: '`rxraft compact REVISION`',
  'endpoint status': '`rxraft status`',
  'endpoint health': '`rxraft status`',
  'member update': '`rxraft member move NAME=HOST:PEER-PORT/HTTP-PORT`',
  'move-leader': '`rxraft transfer --to NAME`',
  'snapshot save': '`rxraft backup FILE`',
  'snapshot restore': '`rxraft restore FILE`',
  'snapshot status': '`rxraft verify FILE`',
  'lease list': 'still `etcdctl lease list`, which works with rxraft',
  'lease timetolive': '`rxraft lease show ID`',
  'lease keep-alive': '`rxraft lease renew ID --keep`',
  'alarm list': '`rxraft status`',
  'alarm disarm': 'not needed: an alarm ends when there is room again',
  defrag: 'not needed: files shrink by themselves',
  'make-mirror': 'still `etcdctl make-mirror`, which works with rxraft',
  version: '`rxraft --version`',
}

/** What to say here for a command line of etcdctl. Null if it is none, or has the same name here. */
export const nameHere = (argv: ReadonlyArray<string>): string | null => {
  const words = argv.map((word) => word.replace(/=.*/, ''))
  const isSaid = (command: string): boolean => {
    const [first, ...others] = command.split(' ')
    return words[0] === first && others.every((word) => words.includes(word))
  }
  const found = Object.entries(namesHere).find(([command]) => isSaid(command))
  return found === undefined ? null : `In rxraft, \`etcdctl ${found[0]}\` is ${found[1]}.`
}
