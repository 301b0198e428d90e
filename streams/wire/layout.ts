/*
 * A message as bytes, little-endian, in the order of Figure 2's boxes:
 *
 *   RequestVote         1 | from | to | seq u64 | term u48 | lastLogIndex u64 | lastLogTerm u48
 *                         | transfer u8
 *   RequestVoteReply    2 | from | to |  re u64 | term u48 | voteGranted u8
 *   AppendEntries       3 | from | to | seq u64 | term u48 | prevLogIndex u64 | prevLogTerm u48 | leaderCommit u64
 *                         | entries
 *   AppendEntriesReply  4 | from | to |  re u64 | term u48 | success u8 | matchIndex u64 | conflict
 *   InstallSnapshot     5 | from | to | seq u64 | term u48 | lastIncludedIndex u64 | lastIncludedTerm u48
 *                         | configuration | offset u64 | done u8 | data
 *   InstallSnapshotReply 6 | from | to | re u64 | term u48 | offset u64 | matchIndex u64
 *   PreVote             7 | from | to | seq u64 | term u48 | lastLogIndex u64 | lastLogTerm u48
 *   PreVoteReply        8 | from | to |  re u64 | term u48 | voteGranted u8
 *   ReadIndex           9 | from | to | seq u64 | term u48
 *   ReadIndexReply     10 | from | to |  re u64 | term u48 | leads u8 | index u64
 *   TimeoutNow         11 | from | to | seq u64 | term u48
 *   Propose            12 | from | to | seq u64 | term u48 | heard u64 | count u32 | commands
 *   ProposeReply       13 | from | to |  re u64 | term u48 | firstIndex u64 | count u32 | refusal
 *   Ask                14 | from | to | seq u64 | term u48 | data
 *   Answer             15 | from | to |  re u64 | term u48 | data
 *
 * A name is its length in one byte, then that many ASCII characters. `conflict` is a byte: 0 for none, 1 before an
 * index (u64), 2 before an index and a term (u48). `configuration` (its JSON), `data` and each of the `commands` come
 * after their length (u32). `refusal` is a byte: 0 for none, 1 before the name of the server that is to lead, and a
 * higher one for a limit (proposals.ts).
 *
 * candidateId and leaderId are always the sender, so the wire does not repeat them. Entries have the same layout as in
 * the log (entries.ts) and come last, so they can go to disk unchanged. A term has 48 bits in the log, and so also
 * here.
 */

/*
 * Bounds on the work that one frame can cause. Without them, a frame of 16 MiB could hold a million entries, or one
 * configuration that takes seconds to decode. A leader would lose its term while it reads.
 */

/** The most entries or commands in one message: four times what a leader sends by default. */
export const maxEntriesPerMessage = 1 << 14
/** The most bytes of all configurations in one message. */
export const maxConfigurationBytes = 1 << 20

/** The first byte of each message. */
export const tags = {
  RequestVote: 1,
  RequestVoteReply: 2,
  AppendEntries: 3,
  AppendEntriesReply: 4,
  InstallSnapshot: 5,
  InstallSnapshotReply: 6,
  PreVote: 7,
  PreVoteReply: 8,
  ReadIndex: 9,
  ReadIndexReply: 10,
  TimeoutNow: 11,
  Propose: 12,
  ProposeReply: 13,
  Ask: 14,
  Answer: 15,
} as const
