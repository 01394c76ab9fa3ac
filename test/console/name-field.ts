import type { Visitor } from './visitor.ts';

/** Like `Visitor.fill`, for a field that completes names. */
export async function fillName(visitor: Visitor, name: string, value: string): Promise<void> {
  await visitor.reach(visitor.page.getByRole('combobox', { name, exact: true }).last());
  await visitor.press('Control+a');
  await visitor.page.keyboard.insertText(value);
}
