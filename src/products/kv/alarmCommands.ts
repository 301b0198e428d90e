/**
 * A server says that its disk is nearly full, or that there is space again. While the alarm of any server stands, the
 * store takes nothing that needs more space. `Put`, `Append` and `CompareAndSet` are refused with `DiskAlarm`, and so
 * is a transaction that would do one of these. Everything else goes on, deletes and compaction above all.
 *
 * The alarm is a part of the state, so all servers refuse the same commands.
 */
export interface SetAlarm {
  readonly _tag: 'SetAlarm'
  /** The id of the server. */
  readonly server: string
  readonly stands: boolean
}

/**
 * Stands in the log for a `Put` or an `Append` that a leader refuses because of a disk alarm. So the refused value
 * takes no space on the disk. Like any answer, the refusal is remembered for the caller: a late copy of the command
 * changes nothing.
 */
export interface Decline {
  readonly _tag: 'Decline'
  /** The CRC-32 of the refused command. */
  readonly hash: number
  readonly servers: ReadonlyArray<string>
}
