import type { DiskFault } from './faulty-disk.ts';

/** The directories that contain the paths of a failpoint. */
interface Places {
  readonly dataDir: string;
  readonly mirrorDir: string;
}

/** A named disk operation of a member. The member is killed just before or just after it. */
export interface Failpoint {
  readonly name: string;
  /** The role of the member to kill. Null means any member. */
  readonly role: 'leader' | 'follower' | null;
  /** The condition that must occur, in addition to the load, before the member makes the call. */
  readonly needs: 'nothing' | 'election' | 'much log' | 'outgrown log';
  /** The member is killed at the n-th matching call, where n is drawn from 1 to this number. */
  readonly numberMax: number;
  readonly at: (places: Places) => Pick<DiskFault, 'calls' | 'pattern' | 'prelude'>;
}

const log = (dataDir: string): string => `${dataDir}/log/0*.log`;
const data = (dataDir: string): string => `${dataDir}/state-*/data.mdb`;

/**
 * All calls that make data durable or remove it. The production code contains no failpoints: each is identified by a system call
 * and a path.
 */
export const failpoints: readonly Failpoint[] = [
  {
    name: 'log append',
    role: null,
    needs: 'nothing',
    numberMax: 20,
    at: ({ dataDir }) => ({ calls: ['write'], pattern: log(dataDir) }),
  },
  {
    name: 'log sync',
    role: null,
    needs: 'nothing',
    numberMax: 20,
    at: ({ dataDir }) => ({ calls: ['sync'], pattern: log(dataDir) }),
  },
  {
    // Term and vote are records in the log. After the leader is killed, the first write of a follower is such a record, and the
    // second call is its sync.
    name: 'hard state',
    role: 'follower',
    needs: 'election',
    numberMax: 2,
    at: ({ dataDir }) => ({ calls: ['write', 'sync'], pattern: log(dataDir) }),
  },
  {
    // LMDB writes the pages of a transaction first and the meta page last. The meta page commits the transaction.
    name: 'apply transaction',
    role: null,
    needs: 'nothing',
    numberMax: 6,
    at: ({ dataDir }) => ({ calls: ['write'], pattern: data(dataDir) }),
  },
  {
    name: 'checkpoint sync',
    role: null,
    needs: 'nothing',
    numberMax: 1,
    at: ({ dataDir }) => ({ calls: ['sync'], pattern: data(dataDir) }),
  },
  {
    name: 'checkpoint write',
    role: null,
    needs: 'nothing',
    numberMax: 1,
    at: ({ dataDir }) => ({ calls: ['write', 'sync'], pattern: `${dataDir}/state-*/.new-*` }),
  },
  {
    name: 'checkpoint rename',
    role: null,
    needs: 'nothing',
    numberMax: 1,
    at: ({ dataDir }) => ({ calls: ['rename'], pattern: `${dataDir}/state-*/CHECKPOINT` }),
  },
  {
    name: 'delivery',
    role: 'leader',
    needs: 'nothing',
    numberMax: 1,
    at: ({ mirrorDir }) => ({ calls: ['rename'], pattern: `${mirrorDir}/*.env` }),
  },
  {
    // The delivery is complete but not recorded. One of the next transactions removes its row from the outbox.
    name: 'outbox commit',
    role: 'leader',
    needs: 'nothing',
    numberMax: 4,
    at: ({ dataDir, mirrorDir }) => ({ calls: ['write'], pattern: data(dataDir), prelude: `${mirrorDir}/*.env` }),
  },
  {
    name: 'new log segment',
    role: null,
    needs: 'much log',
    numberMax: 1,
    at: ({ dataDir }) => ({ calls: ['rename'], pattern: log(dataDir) }),
  },
  {
    name: 'snapshot write',
    role: 'leader',
    needs: 'outgrown log',
    numberMax: 1,
    at: ({ dataDir }) => ({ calls: ['write'], pattern: `${dataDir}/spool-*` }),
  },
  {
    name: 'snapshot receive',
    role: 'follower',
    needs: 'outgrown log',
    numberMax: 1,
    at: ({ dataDir }) => ({ calls: ['write'], pattern: `${dataDir}/spool-*` }),
  },
  {
    // LMDB writes its lock file only while a state is built: after the rows and before the checkpoint.
    name: 'snapshot build',
    role: 'follower',
    needs: 'outgrown log',
    numberMax: 1,
    at: ({ dataDir }) => ({ calls: ['write'], pattern: `${dataDir}/state-*/lock.mdb` }),
  },
  {
    name: 'snapshot install',
    role: 'follower',
    needs: 'outgrown log',
    numberMax: 1,
    at: ({ dataDir }) => ({ calls: ['rename'], pattern: `${dataDir}/CURRENT` }),
  },
  {
    // A log segment that is no longer needed becomes the spare file for the next segment.
    name: 'log truncation',
    role: null,
    needs: 'outgrown log',
    numberMax: 1,
    at: ({ dataDir }) => ({ calls: ['rename'], pattern: `${dataDir}/log/spare` }),
  },
];
