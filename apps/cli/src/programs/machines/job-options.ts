import type { ConfirmFlags } from '../../arguments/confirm.ts';

export interface JobFlags extends ConfirmFlags {
  readonly sshUser?: string;
  readonly admin?: string;
  readonly overwrite?: boolean;
  /** In milliseconds. */
  readonly wait?: number;
  /** In milliseconds. */
  readonly settle?: number;
}
