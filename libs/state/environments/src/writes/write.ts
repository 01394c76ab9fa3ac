import type { WriteCause } from '../changes/change-cause.ts';
import type { Command, WriteBody } from '../commands/command.ts';
import type { WorkMeter } from '../limits/work-meter.ts';
import type { WriteSettings } from './write-settings.ts';

/** A write with its author, and what its rules need. */
export interface Write {
  readonly cause: WriteCause;
  readonly author: Pick<Command, 'namespace' | 'principal' | 'reason'>;
  readonly body: WriteBody;
  readonly settings: WriteSettings;
  readonly work: WorkMeter;
}
