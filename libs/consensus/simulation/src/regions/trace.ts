import { allPlaced, type Federation } from '@env-cli/regions';

import type { Applied } from './cluster.ts';

/** A command, and the placements that it changed. */
export function traceOf({ cluster, body, result, before }: Applied): string {
  let what: string = body.kind;
  if (body.kind === 'change-regions')
    what = body.event.kind === 'learn' ? `learn from ${body.event.sender.name}` : body.event.kind;
  if (body.kind === 'write') what = `write ${[...new Set(body.operations.map(({ environment }) => environment))].join()}`;
  if (body.kind === 'submit-request') what += ` ${body.write.operations.map(({ environment }) => environment).join()}`;
  if (body.kind === 'revert') what += ` ${body.environment}`;
  if ('number' in body) what += ` ${body.number}`;
  if (body.kind === 'take-changes') what = `take ${body.changes.map(({ name, principal }) => `${name}:${principal}`).join()}`;
  if (body.kind === 'merge-shared') what = `${JSON.stringify(body.step)} ${body.states.map(({ name }) => name).join()}`;
  const known = new Set(linesOf(before));
  const changed = linesOf(cluster.federation).filter((line) => !known.has(line));
  return [`${cluster.name} ${what} -> ${result.kind === 'refused' ? result.refusal.code : result.revision}`, ...changed].join(
    ' | ',
  );
}

function linesOf(federation: Federation | null): string[] {
  if (federation === null) return [];
  const regions = federation.regions.map(
    ({ name, number, isRemoved }) => `region ${name} ${number}${isRemoved ? ' removed' : ''}`,
  );
  const placements = allPlaced(federation).flatMap(({ placement: { id, prefix, settings, tenure }, holding }) => {
    const { copies, stay, outside, delays, isRemoved } = settings;
    const delayed = delays.map(({ region, ms }) => `${region}=${ms}`).join();
    const fill =
      holding.kind === 'copy' && holding.fill
        ? `${holding.fill.relay ? 'relay' : 'fill'} after '${holding.fill.range.after}'`
        : '';
    return [
      isRemoved ? 'removed' : `copies ${copies.join()} stay ${stay.join()} ${outside} ${delayed}`,
      `epoch ${tenure.epoch} at ${tenure.homeName} from ${tenure.start?.revision ?? 'later'}`,
      holding.kind === 'copy'
        ? `copy of ${holding.epoch} at ${holding.position} ${fill} ${holding.problem ?? ''}`
        : holding.kind === 'shared'
          ? `${holding.phase} as ${holding.writer}`
          : holding.kind,
    ].map((line) => `${prefix}#${id % 997} ${line.trim()}`);
  });
  return [...regions, ...placements];
}
