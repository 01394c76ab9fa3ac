import type { Locator } from 'playwright-core';

import type { Visitor } from '../visitor.ts';

/** A field of the open dialog, whatever its role is. */
export const field = ({ page }: Visitor, label: string): Locator => page.getByRole('dialog').getByLabel(label, { exact: true });

/** Waits for a refusal at a field, which must be visible and have the focus. */
export async function refusedAt(control: Locator, text: string | RegExp): Promise<void> {
  await control.locator('..').getByRole('alert').filter({ hasText: text }).waitFor();
  await control.and(control.page().locator(':focus')).waitFor();
}
