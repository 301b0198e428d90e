/** A family of `/metrics`. */
export interface Metric {
  readonly name: string
  readonly type: string
  readonly help: string
  readonly section: keyof typeof introductions
}

const beginning = `# Metrics

Servers have these metrics at \`GET /metrics\`, in the text format of Prometheus. [Monitoring](../monitoring.md) sets up alerts and
charts for them. This page is generated from the help texts of the metrics.

A histogram \`NAME\` has the series \`NAME_bucket\`, \`NAME_sum\` and \`NAME_count\`. Its buckets end at 1, 2, 5, 10 … ms, up to 10 s.`

/** The sections in their order, each with the text before its table. */
const introductions = {
  Consensus: 'Every server has these metrics. In a program, `metrics$` emits them, with times in milliseconds.',
  'Replicas of an application': `Replicas of \`openStore\` and \`openRaft\` have the metrics of the parts that they use. \`rxraft serve --autopilot\` has the
failure tolerance too. The label \`condition\` has the tag of [a condition](../troubleshooting.md#conditions).`,
  'Reducers, queries and jobs': `A replica of \`openStore\` names your code in the labels \`type\` (a reducer), \`query\`, and \`name\` (a job). Sum the commands
over all replicas, because only the replica that has reduced a command counts it. The last commands of a leader that dies
may stay uncounted. [Refused commands](../monitoring.md#refused-commands) explains the label \`reason\`.

| outcome | meaning |
|---|---|
| applied, ok | The code has succeeded. |
| declined | The reducer has returned \`decline\`. |
| threw | The code has thrown, or its result was invalid. A run of \`due\` also ends so after its timeout, or if its command fails. |
| failed | The state is full, the command's changes are too large, its version or reducer is not active, or it has brought down several leaders. |
| stopped | The run was ended from outside, for example because its replica has lost the lead. |

These values of a label stand in for a name:

| value | stands for |
|---|---|
| \`(unknown)\` | a command for which the leader's code has no reducer. A refused command has \`unknown\` instead |
| \`(view)\` | the \`view\` of \`serveStore\` |
| \`(unnamed)\` | a query that is not among the \`queries\` of \`serveStore\`. To name it, name its function: \`select: function overdue(state) { … }\` |
| \`(other)\` | the jobs after the first 256 names, and the queries after the first 1,024 |`,
  'The key/value service': `Read these metrics at the HTTP port, also for clients of etcd. A machine with [shards](../kv/shards.md) has the metrics of all its
groups, and each group except group 0 has the label \`group\`. A store of \`openStore\` has \`rxraft_hash_alarms\` too.`,
  'The process': 'These metrics describe the whole process, with your own code.',
}

const sectionOf = (name: string, isOfKeyValueServer: boolean): Metric['section'] => {
  if (!name.startsWith('rxraft_')) return 'The process'
  if (/^rxraft_(kv|http|etcd|hash)_/.test(name)) return 'The key/value service'
  if (name.startsWith('rxraft_store_')) return 'Reducers, queries and jobs'
  return isOfKeyValueServer || name.startsWith('rxraft_idempotency_') ? 'Consensus' : 'Replicas of an application'
}

/** The families in the scrapes of a key/value server and of a replica, by name. */
export const metricsIn = (ofKeyValueServer: string, ofReplica: string): ReadonlyMap<string, Metric> =>
  new Map(
    [...(ofKeyValueServer + ofReplica).matchAll(/^# HELP (\S+) (.+)\n# TYPE \1 (\w+)$/gm)].map(([, name = '', help = '', type = '']) => [
      name,
      { name, type, help, section: sectionOf(name, ofKeyValueServer.includes(`# HELP ${name} `)) },
    ]),
  )

const tableOf = (metrics: ReadonlyArray<Metric>): string =>
  ['| metric | type | meaning |', '|---|---|---|', ...metrics.map(({ name, type, help }) => `| \`${name}\` | ${type} | ${help} |`)].join(
    '\n',
  )

/** The text of docs/api/metrics.md. */
export const metricsPage = (metrics: ReadonlyArray<Metric>): string => {
  const sections = Object.entries(introductions).flatMap(([title, introduction]) => [
    `## ${title}`,
    introduction,
    tableOf(metrics.filter(({ section }) => section === title)),
  ])
  return `${[beginning, ...sections].join('\n\n')}\n`
}
