import { shellWord } from '@env-cli/support';

import type { Facts, Gap } from './facts.ts';

export interface Finding {
  /** Scripts and `--ignore` depend on it. docs/operate/doctor.md lists all. */
  readonly id: string;
  readonly state: 'problem' | 'warning' | 'not-checked' | 'ignored';
  readonly message: string;
  /** One command. Words in capitals are placeholders. */
  readonly next: string;
  /** The mirror or environment that the finding is about. */
  readonly about?: string;
}

/** Yields the findings of one subject. The returned summary is shown only if there are none. */
export type Check = Generator<Finding, string | void, void>;

/** The findings of a check, and its summary. */
export function resultOf(check: Check): { readonly findings: readonly Finding[]; readonly summary: string } {
  const findings: Finding[] = [];
  let step = check.next();
  for (; !step.done; step = check.next()) findings.push(step.value);
  return { findings, summary: step.value ?? '' };
}

export const dayMs = 86_400_000;

export function problem(id: string, message: string, next: string): Finding {
  return { id, state: 'problem', message, next };
}

export function warning(id: string, message: string, next: string): Finding {
  return { id, state: 'warning', message, next };
}

export function notChecked(id: string, message: string, next: string): Finding {
  return { id, state: 'not-checked', message, next };
}

const gapSteps = {
  denied: ['no-right', 'env-cli who-am-i'],
  limit: ['scan-incomplete', 'env-cli doctor --timeout 2m'],
  unasked: ['no-connection', 'env-cli context show'],
  unavailable: ['no-response', 'env-cli doctor --timeout 30s'],
  refused: ['call-refused', 'env-cli cluster status'],
} as const;

export function unseen({ cause, message, next }: Gap): Finding {
  const [id, usual] = gapSteps[cause];
  return notChecked(id, message, next ?? usual);
}

/** The end of a command for an object in `namespace`. */
export function namespaceFlag(facts: Pick<Facts, 'namespace'>, namespace: string): string {
  return namespace === 'default' && facts.namespace === 'default' ? '' : ` --namespace ${shellWord(namespace)}`;
}

export function formatDay(time: Date): string {
  return time.toISOString().slice(0, 10);
}

export function formatMinute(time: Date): string {
  return `${time.toISOString().slice(0, 16).replace('T', ' ')}Z`;
}
