/** Node's `spawn`, which on Windows also finds and starts a `.cmd` such as `npm`, and quotes its arguments for that. */
declare module 'cross-spawn' {
  export { spawn as default } from 'node:child_process'
}
