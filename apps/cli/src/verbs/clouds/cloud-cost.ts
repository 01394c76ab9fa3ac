import { type Client, EnvCliError, type Mirror } from '@env-cli/client';
import { type CostLine, costOf, priceList } from '@env-cli/provider-registry';

import { withClient, type Invocation } from '../../invocation.ts';
import { printAsData } from '../../output/data-output.ts';
import { printData, printMessage } from '../../output/io.ts';
import { cell, formatTable, type Column } from '../../output/table.ts';
import { adviceFor } from './cost/advice.ts';
import { type MirrorUsage, sizeOf, usageOf } from './cost/usage.ts';

const costColumns: readonly Column[] = [
  { title: 'MIRROR' },
  { title: 'ITEM' },
  { title: 'QUANTITY', align: 'right' },
  { title: 'BASIS' },
  { title: 'USD', align: 'right' },
];

const adviceColumns: readonly Column[] = [
  { title: 'MIRROR' },
  { title: 'SAVING', align: 'right' },
  { title: 'CONFIDENCE' },
  { title: 'CHANGE', wraps: true },
  { title: 'EFFORT', wraps: true },
];

interface Usages {
  readonly usages: readonly MirrorUsage[];
  /** The mirrors that could not be read. Absent if there are none. */
  readonly failed?: readonly { readonly mirror: string; readonly error: string }[];
}

/** `env-cli cloud cost`. */
export async function cost(invocation: Invocation): Promise<void> {
  await withUsages(invocation, printCosts);
}

async function printCosts(invocation: Invocation, { usages, ...rest }: Usages): Promise<void> {
  const costs = usages.map((usage) => costOf(usage, priceList));
  const { date, currency } = priceList;
  if (await printAsData(invocation, { pricesOf: date, currency, mirrors: costs, ...rest })) return;
  const rows = costs.flatMap(({ mirror, lines, usd }) => [
    ...lines.map((line) => [cell(mirror), line.item, formatQuantity(line), line.basis, formatUsd(line.usd)]),
    [cell(mirror), 'sum', '', '', formatUsd(usd)],
  ]);
  for (const { mirror } of rest.failed ?? []) rows.push([cell(mirror), 'sum', '', '', formatUsd(null)]);
  if (rows.length > 0) await printData(invocation.io, formatTable(costColumns, rows, invocation));
  await printMessage(
    invocation.io,
    `Monthly cost with the prices of ${date}, without taxes, free quotas and the calls of other readers.`,
  );
}

/** `env-cli cloud advise`. */
export async function advise(invocation: Invocation): Promise<void> {
  await withUsages(invocation, printAdvice);
}

async function printAdvice(invocation: Invocation, { usages, ...rest }: Usages): Promise<void> {
  const advice = usages.flatMap((usage) => adviceFor(usage, priceList));
  const sorted = advice.toSorted((a, b) => b.savingUsd - a.savingUsd);
  if (await printAsData(invocation, { pricesOf: priceList.date, currency: priceList.currency, advice: sorted, ...rest })) return;
  const rows = sorted.map(({ mirror, savingUsd, confidence, change, effort }) => [
    cell(mirror),
    formatUsd(savingUsd),
    confidence,
    change,
    effort,
  ]);
  if (rows.length > 0) await printData(invocation.io, formatTable(adviceColumns, rows, invocation));
  else if (rest.failed === undefined) await printMessage(invocation.io, 'No mirror has a cheaper option with a known price.');
}

/** Prints the result for the mirrors that can be read. Then the first failure of another mirror ends the command. */
async function withUsages(
  invocation: Invocation,
  print: (invocation: Invocation, usages: Usages) => Promise<void>,
): Promise<void> {
  const usages: MirrorUsage[] = [];
  const errors = new Map<string, EnvCliError>();
  await withClient(invocation, async (client) => {
    for (const mirror of (await client.mirrors.list()).mirrors) {
      try {
        if (!mirror.deleting) usages.push(await readUsage(client, mirror));
      } catch (error) {
        if (!(error instanceof EnvCliError)) throw error;
        errors.set(mirror.name, error);
      }
    }
  });
  const failed = [...errors].map(([mirror, { message }]) => ({ mirror, error: message }));
  await print(invocation, { usages, ...(failed.length > 0 && { failed }) });
  const [first] = errors.values();
  if (first === undefined) return;
  if (invocation.output === 'table')
    await printMessage(invocation.io, `These mirrors could not be read: ${[...errors.keys()].join(', ')}.`);
  throw first;
}

async function readUsage(client: Client, mirror: Mirror): Promise<MirrorUsage> {
  const { name, prefix, selector, namespace } = mirror;
  const environments = [];
  for await (const environment of client.environments.list({ prefix, selector })) environments.push(sizeOf(environment));
  let objects = 0;
  // Mirrors to files cost nothing, and their directory may not exist yet.
  if (mirror.target.provider !== 'file') {
    for await (const stored of client.clouds.list({ mirror: name })) {
      if (stored.owner === 'unknown-mirror' || stored.mirror === `${namespace}/${name}`) objects += stored.objectCount;
    }
  }
  const { callCount, measuredMs } = await client.clouds.usage(name);
  return usageOf(mirror, { objects, environments, calls: measuredMs === null ? null : { count: callCount, measuredMs } });
}

function formatQuantity({ quantity }: CostLine): string {
  return quantity === null ? 'unknown' : quantity.toLocaleString('en');
}

function formatUsd(usd: number | null): string {
  return usd === null ? 'unknown' : usd.toFixed(2);
}
