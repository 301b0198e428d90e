import type { CommandSpec } from '../command.js'
import { ofReplicas } from './settings.js'

const settings = [...ofReplicas, 'ca', 'cert', 'key', 'timeoutMs'] as const

/** The commands for the replicas of `openStore`. */
export const store: ReadonlyArray<CommandSpec> = [
  {
    usage: 'state [key...]',
    summary: 'print a part of the state of `openStore` or a `scanMachine`, or rows of a table',
    notes: [
      'The keys are a path: a slice, a field, a row, and so on. Exits with 4 if there is no such part.',
      'A table is printed as lines of key, tab and row. Any other value is JSON, with a summary in the place of each table.',
      'The output shows one moment, and has every command that was acknowledged before (docs/store-cli.md).',
    ],
    examples: [
      'rxraft state --replicas 10.0.0.1:7501',
      'rxraft state box bookings b17',
      'rxraft state box bookings --by owner --is ann',
      `rxraft state box bookings --by owner,status --is '["ann","held"]' --count`,
      'rxraft state box bookings --all --json --backup monday.backup',
    ],
    settings,
    options: [
      ['--by <FIELDS>', 'use the index that begins with these fields: owner,status (default: the order of the keys)'],
      ['--is <VALUE>', 'with --by: only rows with this value. It is JSON, or else a string'],
      ['--from <VALUE>', 'the lowest key, or with --by the lowest value'],
      ['--to <VALUE>', 'the lowest key or value above the range'],
      ['--reverse', 'the last row comes first'],
      ['--limit <N>', 'at most N rows (default: 100)'],
      ['--after <NEXT>', 'go on after the page that has printed NEXT'],
      ['--all', 'all rows of the range'],
      ['--count', 'only the number of rows in the range'],
      ['--stale', 'read from the first replica that answers, also without a leader. The state may be old'],
      ['--backup <FILE>', 'read this backup, and ask no replica'],
    ],
    endsWithout: ['stdout'],
    load: async () => (await import('../replicas/state.js')).state,
  },
  {
    usage: 'follow [type]',
    summary: 'print the commands of `openStore` or a `scanMachine` whose type begins with TYPE, as they happen',
    notes: [
      'Each command is a line: index, outcome, type, user, payload. Exits with 5 if its replica stops or is cut off.',
      "The type of a scan's command is its field `type` or `_tag`.",
    ],
    examples: ['rxraft follow --replicas 10.0.0.1:7501', 'rxraft follow box/paid --patches --limit 1 --json'],
    settings,
    options: [
      ['--patches', 'also print what each command has changed'],
      ['--limit <N>', 'end after N commands'],
    ],
    endsWithout: ['stdout'],
    load: async () => (await import('../replicas/follow.js')).follow,
  },
  {
    usage: 'dashboard',
    summary: 'show the replicas of `openStore` or `openRaft` in a browser',
    notes: [
      'It serves the page itself until it is interrupted, and it only reads (docs/dashboard.md).',
      'Every holder of its token sees all data. Each read of data is a line on stderr.',
    ],
    examples: [
      'rxraft dashboard --data ./data',
      'rxraft dashboard --replicas 10.0.0.1:7501 --archive /var/archive',
      'rxraft dashboard --token-file token.txt --host-names ops.example.org',
    ],
    settings: settings.filter((name) => name !== 'timeoutMs'),
    options: [
      ['--port <PORT>', 'the port of the page. 0 takes a free one (default: 7300)'],
      ['--listen <HOST>', 'the address of the page (default: 127.0.0.1)'],
      ['--insecure', 'allow an address beyond loopback, although the page has no TLS'],
      ['--host-names <LIST>', 'the host names under which a proxy serves the page'],
      ['--token-file <FILE>', 'the token that the page asks for (default: a random one, in the printed link)'],
      ['--payloads', 'also show the payloads of commands'],
      ['--archive <PLACE>', 'the directory or bucket of the archive, for the history of rows'],
      ['--history <NAME>', 'the history in that archive (default: the one that the replicas write)'],
    ],
    endsWithout: [],
    load: async () => (await import('../dashboard/dashboard.js')).dashboard,
  },
  {
    usage: 'dispatch <type> [payload]',
    summary: 'dispatch a command to `openStore`. The payload is JSON, and - means stdin',
    notes: [
      'The replica checks the payload with the schema of the reducer. It prints the answer, or exits with 1 if the reducer declines.',
      'It never sends a command twice. If the outcome is unknown, look at `rxraft state` before you retry.',
    ],
    examples: [
      'rxraft dispatch counter/added 5 --replicas 10.0.0.1:7501',
      `rxraft dispatch box/cancelled '"b17"' --as ann`,
      'rxraft dispatch box/opened - < show.json',
    ],
    settings,
    options: [
      ['--as <USER>', 'the `user` that the reducer gets (default: null)'],
      ['--lines', 'each line of stdin is the payload of one command. Only a decline does not end them'],
    ],
    endsWithout: [],
    load: async () => (await import('../replicas/dispatch.js')).dispatch,
  },
  {
    usage: 'activate <version>',
    summary: 'activate a version of the application at `openStore`, or try its migration again',
    notes: [
      'Every member must run the code of that version. It prints each stage, and exits with 1 if the version is held up.',
      'An active version cannot be taken back. `rxraft status` prints the active one, and what holds the next up.',
    ],
    examples: ['rxraft activate 2 --replicas 10.0.0.1:7501'],
    settings,
    options: [],
    endsWithout: [],
    load: async () => (await import('../replicas/activate.js')).activate,
  },
  {
    usage: 'archive <action> <place> [name]',
    summary: 'search the archive of `openStore`, or turn a past moment into a backup',
    notes: [
      'The actions are list, log, backup, verify and forget (docs/archive.md). They need no replica, and none of your code.',
      'The place is a directory, or the URL of a bucket with AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY and perhaps AWS_REGION.',
      'A time is 90m, 14:03, "yesterday 14:03" or 2026-12-24T14:03:07Z. Without a zone it is in that of this machine.',
    ],
    examples: [
      'rxraft archive list /var/archive',
      'rxraft archive log /var/archive --since 1h --user bob --row box bookings b17',
      'rxraft archive backup /var/archive noon.backup --at 12:00',
      'rxraft archive verify /var/archive',
      'rxraft archive forget /var/archive rxraft-5f0c2a9e41d7b386',
    ],
    settings: [],
    options: [
      ['--history <NAME>', 'the history to read, if the archive has several'],
      ['--since <TIME>', 'log: the commands from this time on'],
      ['--after <POSITION>', 'log: the commands after this one'],
      ['--until <TIME>', 'log: the commands up to this time or position'],
      ['--user <ID>', 'log: the commands of this user'],
      ['--type <PREFIX>', 'log: the commands whose type begins with this'],
      ['--row <KEY...>', 'log: the commands that changed this part of the state, such as a row'],
      ['--limit <N>', 'log: end after N commands'],
      ['--before <POSITION>', 'backup: the state before the entry of this command'],
      ['--at <TIME>', 'backup: the state at this time'],
      ['--index <N>', 'backup: the state after this entry'],
      ['--latest', 'backup: the last state that the archive has'],
      ['--force', 'forget: delete the history even if it may still be written'],
    ],
    endsWithout: ['stdout'],
    load: async () => (await import('../archive/archive.js')).archive,
  },
]
