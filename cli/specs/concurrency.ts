import type { CommandSpec } from '../command.js'
import { client } from './settings.js'

const ttlMs = ['--ttl-ms <MS>', 'when it expires if this process is killed (default: 10,000)'] as const

/** The commands that coordinate programs: locks, elections, and the leases under both. */
export const concurrency: ReadonlyArray<CommandSpec> = [
  {
    usage: 'lock <name> [command...]',
    summary: 'wait for a lock, and hold it while COMMAND runs',
    notes: [
      'Write -- before the command. It releases the lock when the command ends, and exits with its exit code.',
      'The command gets the key of the lock in RXRAFT_LOCK_KEY, and its fencing token in RXRAFT_LOCK_TOKEN.',
      'Each holder gets a higher token than all before it. If the lock is lost, the command and its child processes get SIGTERM, and SIGKILL 5 s later.',
      'Without a command it prints the key and the token, and holds the lock until SIGINT or SIGTERM.',
    ],
    examples: [`rxraft lock backup -- sh -c 'echo "my token is $RXRAFT_LOCK_TOKEN"'`, 'rxraft lock backup --ttl-ms 30000'],
    settings: client,
    options: [ttlMs],
    endsWithout: [],
    load: async () => (await import('../commands/lock.js')).lock,
  },
  {
    usage: 'elect <name> [value]',
    summary: 'take part in an election, and lead until a signal. With --listen, print the leader',
    notes: [
      'There is one leader for each NAME at a time. Others can read its VALUE. The value - means stdin.',
      'The elected process prints its key and its fencing token. After SIGINT or SIGTERM the next one is elected.',
    ],
    examples: [
      'rxraft elect scheduler "$(hostname)"',
      'rxraft elect scheduler --listen',
      'rxraft elect scheduler --listen --limit 1 --json',
    ],
    settings: client,
    options: [
      ttlMs,
      ['--listen', 'print the current leader, and then each new one: key, tab, value. `none` if there is none'],
      ['--limit <N>', 'with --listen: end after N lines'],
    ],
    endsWithout: ['stdout'],
    load: async () => (await import('../commands/elect.js')).elect,
  },
  {
    usage: 'lease <action> [ttl-or-id]',
    summary: 'grant, renew, show or revoke a lease. Its keys are deleted when it expires',
    notes: [
      'grant: creates a lease with this time to live in milliseconds, and prints its id. `rxraft put --lease ID` attaches a key.',
      'renew: restarts its time to live. show: prints the remaining time and the keys.',
      'revoke: ends the lease now, and deletes its keys.',
    ],
    examples: [
      'ID=$(rxraft lease grant 60000)',
      'rxraft put servers/a 10.0.0.7 --lease $ID',
      'rxraft lease show $ID',
      'rxraft lease renew $ID --keep',
      'rxraft lease revoke $ID',
    ],
    settings: client,
    options: [['--keep', 'with renew: renew it repeatedly, until a signal']],
    endsWithout: ['stdout'],
    load: async () => (await import('../commands/lease.js')).lease,
  },
]
