import type { RestoredState } from '@env-cli/environments';

/** The list of the requests with its heading. Empty without requests. */
export function droppedRequestLines(requests: RestoredState['droppedRequests']): string[] {
  if (requests.length === 0) return [];
  const lines = requests.map(({ number, namespace, author, environments, runMs, approvers }) => {
    const place = `${environments.join(', ')}${namespace === 'default' ? '' : ` in the namespace ${namespace}`}`;
    const time = runMs === 0 ? '' : `, scheduled for ${new Date(runMs).toISOString().replace(/\.\d+/, '')}`;
    return `  request ${number} of ${author} for ${place}${time}${approvers.length === 0 ? '' : `, approved by ${approvers.join(', ')}`}`;
  });
  return ['The restore drops these open requests, which will not run. Submit again those that are still needed:', ...lines];
}
