import { createHash } from 'node:crypto';

import { newSpoolPath, removeSpool, SpoolReader } from '@env-cli/store-lmdb';
import { hexOf } from '@env-cli/support';
import { type ClusterBackupRequest, ClusterBackupResponseSchema } from '@env-cli/wire';

import type { CallContext } from '../../../calls/admission/call-context.ts';
import { Refused } from '../../../calls/errors/refusal.ts';
import type { Reads } from '../../../calls/reads/reads.ts';
import { headerOf } from '../../../calls/reads/snapshot.ts';
import type { Encoded } from '../../../calls/requests/service-definition.ts';
import { responseOf, messageOf } from '../../../calls/responses/response.ts';
import { missingSpace } from '../../../member/backup/disk-space.ts';
import type { BackupResult, Member } from '../../../member/member.ts';

export interface BackupOptions {
  readonly member: Member;
  readonly reads: Reads;
  /** The directory for temporary copies. It is on the disk of the state. */
  readonly dataDir: string;
  readonly storageBytes: () => number;
  /** Aborts when the member starts to stop. */
  readonly draining: AbortSignal;
  /** Time in milliseconds after which a backup is cancelled if the client reads nothing. Defaults to 60,000. */
  readonly stallMs?: number;
}

/** Maximum number of simultaneous backups. Each one needs disk space for a second copy of the state. */
const backupsMax = 2;

/** Maximum size of a message in bytes. */
const chunkBytes = 256 * 1024;

const stallMsDefault = 60_000;

/**
 * Streams backups to clients. The state is first copied to a file at the speed of the disk, so that its pages are held only
 * briefly. The client then reads the copy at its own speed.
 */
export class Backups {
  readonly #options: BackupOptions;
  #running = 0;
  #sent = 0;
  #failed = 0;

  constructor(options: BackupOptions) {
    this.#options = options;
  }

  /** Returns the messages of a backup. Rejects with {@link Refused}. */
  async *stream(request: ClusterBackupRequest, context: CallContext): AsyncGenerator<Encoded, void, void> {
    const { member, reads } = this.#options;
    const demand = reads.requirementsOf(request.options);
    if (this.#running >= backupsMax) throw new Refused({ code: 'too-many-backups', max: backupsMax });
    this.#running++;
    const spooled = new SpooledBackup(
      newSpoolPath(this.#options.dataDir),
      this.#options.stallMs ?? stallMsDefault,
      () => this.#running--,
    );
    const abort = new AbortController();
    const release = (): void => {
      abort.abort();
      void spooled.release();
    };
    const unsubscribe = context.onCancelled(release);
    this.#options.draining.addEventListener('abort', release);
    try {
      // The copy that follows is at least as fresh as this read.
      await reads.readLocal(context, demand, () => undefined);
      const copied = await this.#copy(spooled, request, abort.signal);
      const header = headerOf(member, copied.appliedIndex, copied.revision);
      const { epoch, revision, bytes } = copied;
      const clusterId = hexOf(member.identity.clusterId);
      const start = { clusterId, epoch: BigInt(epoch), revision: BigInt(revision), sizeBytes: BigInt(bytes) };
      spooled.waitsForClient();
      yield responseOf(ClusterBackupResponseSchema, header, { part: { case: 'start', value: start } });
      const digest = createHash('sha256');
      for (let offset = 0; offset < bytes;) {
        const chunk = await spooled.read(offset, chunkBytes);
        digest.update(chunk);
        offset += chunk.length;
        spooled.waitsForClient();
        yield messageOf(ClusterBackupResponseSchema, { part: { case: 'chunk', value: chunk } });
      }
      yield messageOf(ClusterBackupResponseSchema, { part: { case: 'end', value: { sha256: digest.digest() } } });
      this.#sent++;
    } catch (error) {
      this.#failed++;
      throw this.#options.draining.aborted ? stopping() : error;
    } finally {
      unsubscribe();
      this.#options.draining.removeEventListener('abort', release);
      await spooled.release();
    }
  }

  /** Returns the metrics. */
  figures(): Promise<Record<string, number>> {
    return Promise.resolve({
      backup_streams: this.#running,
      'backup_streams_total{outcome="sent"}': this.#sent,
      'backup_streams_total{outcome="failed"}': this.#failed,
    });
  }

  async #copy(spooled: SpooledBackup, { acceptsCompression }: ClusterBackupRequest, signal: AbortSignal): Promise<BackupResult> {
    const { member, dataDir, storageBytes } = this.#options;
    try {
      const missing = missingSpace(dataDir, storageBytes());
      if (missing !== null) throw new Refused({ code: 'backup-no-room', ...missing });
      const copied = await member.backUp(spooled.path, { checked: false, acceptsCompression, signal });
      await spooled.open();
      return copied;
    } catch (error) {
      if (error instanceof Refused) throw error;
      throw new Refused({ code: 'backup-failed', problem: error instanceof Error ? error.message : String(error) });
    }
  }
}

/** The temporary copy of a backup. It is deleted after the last read. */
class SpooledBackup {
  readonly path: string;
  readonly #stallMs: number;
  readonly #onReleased: () => void;
  #file: SpoolReader | null = null;
  #timer: NodeJS.Timeout | null = null;
  #stalled = false;
  #released: Promise<void> | null = null;

  constructor(path: string, stallMs: number, onReleased: () => void) {
    this.path = path;
    this.#stallMs = stallMs;
    this.#onReleased = onReleased;
  }

  async open(): Promise<void> {
    this.#file = await SpoolReader.open(this.path);
  }

  /** Called before each message. The client must request the next message in time. */
  waitsForClient(): void {
    this.#timer = setTimeout(() => {
      this.#stalled = true;
      void this.release();
    }, this.#stallMs);
  }

  async read(offset: number, maxBytes: number): Promise<Uint8Array> {
    if (this.#timer !== null) clearTimeout(this.#timer);
    if (this.#stalled) throw new Refused({ code: 'backup-stalled', seconds: this.#stallMs / 1_000 });
    if (this.#file === null || this.#released !== null) throw stopping();
    const chunk = await this.#file.readAt(offset, maxBytes);
    if (chunk.length === 0) throw new Refused({ code: 'backup-failed', problem: 'the copy of the state is truncated' });
    return chunk;
  }

  /** Closes and deletes the copy. Further calls have no effect. */
  release(): Promise<void> {
    this.#released ??= this.#release();
    return this.#released;
  }

  async #release(): Promise<void> {
    if (this.#timer !== null) clearTimeout(this.#timer);
    await this.#file?.close();
    removeSpool(this.path);
    this.#onReleased();
  }
}

function stopping(): Refused {
  return new Refused({ code: 'stopping', problem: 'the member is stopping' });
}
