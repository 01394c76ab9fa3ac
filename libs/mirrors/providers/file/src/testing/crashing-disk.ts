import { type Disk, nodeDisk } from '../disk.ts';

/** The error of every call after the simulated crash. */
export class Crash extends Error {
  override readonly name = 'Crash';
}

/** Calls that change something. */
const changing = ['create', 'makeFolder', 'makeRoot', 'rename', 'link', 'unlink', 'removeFolder', 'syncFolder'] as const;

/** A disk that crashes before its n-th change, or waits there if it is given a promise. It records all changes. */
export class CrashingDisk {
  /** The completed changes, such as `rename a b`. */
  readonly done: string[] = [];
  readonly disk: Disk;
  crashed = false;
  /** Called at the crash, to stop all processes of the machine. */
  onCrash: () => void = () => {};

  constructor(changesBeforeCrash = Infinity, rest: Promise<void> | null = null) {
    const step = <T>(name: string, call: () => Promise<T>): Promise<T> => {
      const changes = changing.some((change) => change === name.split(' ', 1)[0]);
      if (changes && this.done.length >= changesBeforeCrash && !this.crashed) {
        this.crashed = true;
        this.onCrash();
      }
      if (this.crashed && rest === null) return Promise.reject(new Crash('the machine stopped'));
      if (changes) this.done.push(name);
      return this.crashed && rest !== null ? rest.then(call) : call();
    };
    this.disk = {
      stat: (path) => step('look', () => nodeDisk.stat(path)),
      read: (path, bytesMax) => step('read', () => nodeDisk.read(path, bytesMax)),
      list: (path) => step('list', () => nodeDisk.list(path)),
      create: (path, bytes, access) => step(`create ${path}`, () => nodeDisk.create(path, bytes, access)),
      makeFolder: (path) => step(`makeFolder ${path}`, () => nodeDisk.makeFolder(path)),
      makeRoot: (path) => step(`makeRoot ${path}`, () => nodeDisk.makeRoot(path)),
      realPath: (path) => step('realPath', () => nodeDisk.realPath(path)),
      rename: (from, to) => step(`rename ${from} ${to}`, () => nodeDisk.rename(from, to)),
      link: (from, to) => step(`link ${from} ${to}`, () => nodeDisk.link(from, to)),
      unlink: (path) => step(`unlink ${path}`, () => nodeDisk.unlink(path)),
      removeFolder: (path) => step(`removeFolder ${path}`, () => nodeDisk.removeFolder(path)),
      syncFolder: (path) => step(`syncFolder ${path}`, () => nodeDisk.syncFolder(path)),
    };
  }
}
