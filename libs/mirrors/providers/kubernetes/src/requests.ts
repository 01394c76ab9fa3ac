import { TargetError } from '@env-cli/outbox';

export function queryOf(parameters: Readonly<Record<string, string>>): string {
  return new URLSearchParams(parameters).toString();
}

/** The error for a status that a call does not expect. */
export function rejected(status: number, doing: string): TargetError {
  return new TargetError('refused', `${doing}: the API server rejects the request (HTTP ${status})`);
}
