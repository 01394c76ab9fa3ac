import type { RestoredState } from '@env-cli/environments';

/** `cluster restore` finds the list by the first words of its heading. */
export function aboutRequests(requests: RestoredState['droppedRequests']): string {
  const later = 'Requests and schedules from after the backup are lost.\n';
  if (requests.length === 0) return later;
  const lines = requests.map(({ number, namespace, author, environments, runMs, approvers }) => {
    const place = `${environments.join(', ')}${namespace === 'default' ? '' : ` in the namespace ${namespace}`}`;
    const time = runMs === 0 ? '' : `, scheduled for ${new Date(runMs).toISOString().replace(/\.\d+/, '')}`;
    return `  request ${number} of ${author} for ${place}${time}${approvers.length === 0 ? '' : `, approved by ${approvers.join(', ')}`}\n`;
  });
  return `The restore drops these open requests, which will not run. Submit again those that are still needed:\n${lines.join('')}${later}`;
}
