import { checkedStep } from '../../src/raft/invariants.js'
import { plainText } from '../base/text/plain.js'
import type { ClusterByHand } from './cluster.js'
import { clusterOf, commands } from './transcriptCommands.js'
import { ascii } from './words.js'

/**
 * Plays a transcript and answers it again: the same text, with the present result of each command.
 *
 * A transcript is a text in blocks, with empty lines between them. A block has narration (`#`), commands, `----`, and
 * the answer. A test compares the answer with the text; to accept a new answer, write it to the file. After each
 * command that moves the cluster, the invariants of its servers and the properties of Figure 3 are checked; if one does
 * not hold, it throws `InvariantViolation`. A line that cannot be played throws an `Error` that names it.
 *
 * Any keyboard can type it: `->`, `..` and `x` stand for `→`, `…` and `×`. A line of an answer that is right stays as
 * it was typed.
 *
 * `step` is the rules of the servers, by default `checkedStep`.
 *
 *     cluster 3 leaderNoop=false          servers n1, n2, n3, with settings that differ from `figure2Settings`
 *     cluster 3 named                     the same, and each data directory has a name (§6)
 *     recover n1 T3 vote n2 commit 1 log 1 1 2    n1 starts anew, from a disk with these terms in its log
 *     join n4                             one more server starts, which knows no members yet
 *     change n1 add n4 remove n2          members are to change: also promote and demote (§6)
 *     wait 600                            600 ms pass for all; no timer fires by itself
 *     timeout n1                          its election timer fires
 *     elect n1                            the same, and all that follows of it, again and again until it leads
 *     heartbeat n1                        its heartbeat timer fires
 *     propose n1 x y                      two commands in one batch
 *     read n1                             readers wait there
 *     transfer n1 n2                      n1 is to hand over to n2; to the most up to date, without a name (§3.10)
 *     pause n1 900                        it stood still for so many milliseconds
 *     flush n1                            its turn ends: what gathered is sent
 *     persist n1 #2                       its disk has done the writes up to #2; all of them, without a number
 *     slow n1                             from now on, its disk does something only when asked by `persist` …
 *     fast n1                             … until now
 *     apply n1                            its state machine answers for all it was given
 *     snapshot n1 5                       its state machine gives its state after index 5
 *     store n1                            its disk does what it has to do about snapshots: stores pieces, reads chunks
 *     deliver n1 -> n2 #2                 the second oldest message in flight; the oldest, without a number
 *     drop n1 -> n2                       it never arrives
 *     duplicate n1 -> n2                  it will arrive once more, after all others
 *     ended n1 n2                         n1 is notified that the process of n2 has ended
 *     unreachable n1 n2                   n1 is notified that what it sent to n2 may be lost
 *     crash n1 #3                         it is gone, with all it wrote after #3; after the acknowledged, without one
 *     restart n1 [commit 0]               from its disk, or with an older commit hint
 *     wipe n1                             it loses its disk, and starts with a new, empty one
 *     cut n1 n2 | n3                      nothing passes between the two sides …
 *     heal                                … until now
 *     settle                              all goes on without a new fault; says who leads and where all are
 *     state n1 n2                         a line for each; all, without a name
 *     followers n1                        what n1 knows of those it leads
 *     network                             what is in flight
 *
 * @example
 * transcript('cluster 3\n\ntimeout n2\n----\n')
 * // cluster 3
 * //
 * // timeout n2
 * // ----
 * // > ElectionTimedOut 1
 * //   persist #1 T1 vote n2
 * //   ArmElectionTimer 2
 * //   send    n2→n1 RequestVote T1 last 0/0 after #1
 * //   send    n2→n3 RequestVote T1 last 0/0 after #1
 * //   n2 Candidate T1 vote n2 commit 0 log []
 */
export const transcript = (text: string, step = checkedStep): string => {
  const play = player(step)
  let lineNumber = 0
  const blocks = plainText(text)
    .replace(/\n+$/, '')
    .split('\n\n')
    .map((block) => {
      const lines = block.split('\n')
      const end = lines.indexOf('----')
      const script = end < 0 ? lines : lines.slice(0, end)
      const output = script.flatMap((line, i) => {
        try {
          return line.startsWith('#') || line === '' ? [] : play(line)
        } catch (error) {
          if (error instanceof Error) error.message = `line ${lineNumber + i + 1}, ${line}: ${error.message}`
          throw error
        }
      })
      lineNumber += lines.length + 1
      const typed = new Map(lines.slice(script.length).map((line) => [ascii(line), line]))
      const answer = output.map((line) => typed.get(ascii(line)) ?? line)
      return [...script, ...(answer.length > 0 ? ['----', ...answer] : [])].join('\n')
    })
  // The answer is compared with the text, so it is saved in the same way.
  const [mark, lineEnd] = [text.startsWith('\uFEFF') ? '\uFEFF' : '', /\r\n?|\n/.exec(text)?.[0] ?? '\n']
  return `${mark}${blocks.join('\n\n')}\n`.replaceAll('\n', lineEnd)
}

/** Plays the lines one after another, on the cluster that the first line makes. */
const player = (step: typeof checkedStep): ((line: string) => ReadonlyArray<string>) => {
  let cluster: ClusterByHand | null = null
  return (line) => {
    const [name = '', ...words] = line
      .replace(/^(\s*\w+\s+n\d+) ?(?:->|→)(?= ?n\d)/, '$1 -> ')
      .trim()
      .split(/\s+/)
    if (name === 'cluster') {
      cluster = clusterOf(words, step)
      return []
    }
    if (cluster === null) throw new Error('begin with: cluster 3')
    const command = Object.hasOwn(commands, name) ? commands[name] : undefined
    if (command === undefined) throw new Error(`there is no command ${name}: there are cluster, ${Object.keys(commands).join(', ')}`)
    return command(cluster, words)
  }
}
