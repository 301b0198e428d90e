/** A script in the commands of transcripts, and the number of reads that it must confirm. */
export interface Scene {
  readonly size: number
  readonly script: ReadonlyArray<string>
  readonly confirms: number
}

/** n1 commits an entry with n3, and nothing reaches n2. */
const commitWithoutN2 = 'cut n1 | n2; propose n1 x; rest; heal'

/** n1 leads at the start of each scene. Most scenes would end in a stale read if one condition were missing. */
export const scenes: Readonly<Record<string, Scene>> = {
  'the third voter is cut off': { size: 3, script: ['cut n1 n2 | n3; read n2; read n2; read n1; read n1'], confirms: 4 },
  'a new leader does not know the last commit': {
    size: 3,
    script: [
      'propose n1 x; flush n1; persist n1; deliver n1 → n2; persist n2; deliver n2 → n1; cut n1 | n2 n3',
      'timeout n2; persist n2; deliver n2 → n3; persist n3; deliver n3 → n2; deliver n2 → n3; read n3',
    ],
    confirms: 1,
  },
  'a learner asks a deposed leader': { size: 4, script: ['change n1 demote n4; rest; cut n1 n4 | n2 n3; elect n2; read n4'], confirms: 0 },
  'one of five voters asks a deposed leader': { size: 5, script: ['cut n1 n2 | n3 n4 n5; elect n3; read n2'], confirms: 0 },
  'the two are a majority of the new voters only': {
    size: 5,
    script: ['cut n1 n2 | n3 n4 n5; change n1 remove n4 n5; elect n3; read n2'],
    confirms: 0,
  },
  'the leader is being removed': {
    size: 4,
    script: ['change n1 remove n1; flush n1; deliver n1 → n3; deliver n1 → n4; cut n1 n2 | n3 n4; elect n3; read n2'],
    confirms: 0,
  },
  'a voter has lost its disk with the later term': {
    size: 3,
    script: ['cut n1 | n2 n3; elect n2; readFromEmptyDisk n3'],
    confirms: 0,
  },
  'a voter runs from a copy of its disk without the later term': {
    size: 3,
    script: ['copy n3; propose n1 x; rest; cut n1 | n2 n3; elect n2; readFromCopy n3'],
    confirms: 0,
  },
  'a question and an answer are late for a transfer': {
    size: 3,
    script: ['read n3; duplicate n3 → n1; deliver n3 → n1; hold n1 → n3; hold n3 → n1', 'transfer n1 n2; rest; read n3; release'],
    confirms: 1,
  },
  'a doubled question reaches a deposed leader': {
    size: 3,
    script: ['read n3; duplicate n3 → n1; hold n3 → n1; rest; cut n1 | n2 n3; elect n2; heal; read n3; release'],
    confirms: 2,
  },
  'a read begins while an answer is in flight': {
    size: 3,
    script: ['read n2; deliver n2 → n1; hold n1 → n2', commitWithoutN2, 'read n2; release'],
    confirms: 2,
  },
  'a question is repeated while a doubled answer is in flight': {
    size: 3,
    script: [
      'read n2; deliver n2 → n1; duplicate n1 → n2; hold n1 → n2; hold n1 → n2',
      commitWithoutN2,
      'read n2; drop n2 → n1; wait 400; heartbeat n1; deliver n1 → n2; release',
    ],
    confirms: 2,
  },
  'an answer comes after its question was repeated': {
    size: 3,
    script: ['read n2; deliver n2 → n1; hold n1 → n2; wait 400; heartbeat n1; deliver n1 → n2; cut n1 | n2; release'],
    confirms: 1,
  },
  'an answer comes after a restart': {
    size: 3,
    script: ['read n2; deliver n2 → n1; hold n1 → n2; crash n2; restart n2; propose n1 x; rest; read n2; release'],
    confirms: 1,
  },
  'the leader is deposed between two of its rounds': {
    size: 3,
    script: ['read n1; flush n1; deliver n1 → n2; hold n2 → n1; cut n1 | n2 n3; elect n2; read n1; flush n1; release'],
    confirms: 1,
  },
}
