import assert from 'node:assert/strict';

import { until } from '@env-cli/support/testing';

import type { Stage } from '../stage.ts';
import type { Visitor } from '../visitor.ts';

export const secret = { value: 'key-not-real', secret: true };

export async function choose(visitor: Visitor, title: string): Promise<void> {
  await visitor.push('More actions');
  await visitor.page.getByRole('menuitem', { name: title }).click();
}

/** Waits for a refusal at the field with this label. */
export function seesAtField(visitor: Visitor, label: string, text: string | RegExp): Promise<void> {
  const field = visitor.page.locator('.field', { has: visitor.page.getByLabel(label, { exact: true }) });
  return field.getByRole('alert').filter({ hasText: text }).waitFor();
}

export const proposalsOf = (visitor: Visitor, name: string): Promise<void> =>
  visitor.page.locator(`datalist option[value="${name}"]`).first().waitFor({ state: 'attached' });

/** Submits the open dialog as a request, and returns the step in which the administrator approves it. */
export async function request(stage: Stage, visitor: Visitor): Promise<() => Promise<void>> {
  await visitor.push('Request approval');
  const result = (await visitor.page.getByRole('alert').filter({ hasText: /./ }).first().textContent())!;
  assert.match(result, /^Submitted request \d+$/);
  const number = Number(result.split(' ').at(-1));
  const { requests } = stage.admin;
  return async () => {
    await requests.approve(number, (await requests.show(number)).nonce);
    await until(async () => (await requests.show(number)).request.state === 'applied');
  };
}

/** The output of a command of the administrator. */
export async function output({ site }: Stage, line: string): Promise<string> {
  return (await site.admin.run(line)).stdout;
}
