import type { Visitor } from './visitor.ts';

/** What docs/environments/console.md shows a newcomer: drop files, compare them, add a missing value, and see it reach the mirror. */
export async function firstVisit(visitor: Visitor, folder: string): Promise<void> {
  await visitor.visit(`/environments/${folder}`);
  await visitor.sees('Drop a .env file');
  await visitor.inspect('empty');
  const files = {
    '.env': 'PORT=3000\nKEY=dev-not-real\n',
    '.env.staging': '\uFEFFPORT=80\r\n\r\nKEY=not-real\r\n',
    'prod.env': 'KEY=not-real',
  };
  await visitor.page.evaluate(`{
    const dataTransfer = new DataTransfer();
    for (const [name, content] of Object.entries(${JSON.stringify(files)})) dataTransfer.items.add(new File([content], name));
    document.body.dispatchEvent(new DragEvent('drop', { dataTransfer, bubbles: true }));
  }`);
  await visitor.sees('2 variables');
  await visitor.inspect('import');
  await visitor.push('Review changes');
  await visitor.save('First import');
  await visitor.sees('same as staging');
  await visitor.row('PORT').getByText('Missing').waitFor();
  await visitor.select('PORT');
  await visitor.press('ArrowRight', 'ArrowRight');
  await visitor.edit('PORT', '443');
  await visitor.save();
  await visitor.page.getByLabel('Last save').getByText('Delivered').waitFor();
  await visitor.inspect('saved');
}
