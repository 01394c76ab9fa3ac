import { anyUnpack } from '@bufbuild/protobuf/wkt';
import { RegionError } from '@env-cli/federation';
import { clusterReasons, type ErrorInfo, ErrorInfoSchema } from '@env-cli/wire';

import { MemberUnavailable } from '../../member/member.ts';
import { ForwardedStatus } from './faults.ts';
import { Refused } from './refusal.ts';
import { refusedOf } from './region-refusal.ts';
import { refusalRows } from './rows.ts';

/** The reason that the client receives for an error, such as `ENVIRONMENT_NOT_FOUND`. */
export function reasonOf(error: unknown): string {
  if (error instanceof Refused) return refusalRows[error.refusal.code].reason;
  if (error instanceof RegionError) return reasonOf(refusedOf(error));
  if (error instanceof MemberUnavailable) return refusalRows[error.code].reason;
  if (error instanceof ForwardedStatus) return errorInfoOf(error)?.reason ?? refusalRows.internal.reason;
  return refusalRows.internal.reason;
}

export function errorInfoOf({ status }: ForwardedStatus): ErrorInfo | null {
  const [info] = status.details;
  return info === undefined ? null : (anyUnpack(info, ErrorInfoSchema) ?? null);
}

/** Whether a caller was refused because it proves no identity or lacks a right. */
export function isRefusal(error: unknown): error is Refused {
  if (!(error instanceof Refused)) return false;
  const { code } = clusterReasons[reasonOf(error) as keyof typeof clusterReasons];
  return code === 'UNAUTHENTICATED' || code === 'PERMISSION_DENIED';
}
