import { type MemberConfiguration, parseConfiguration } from '../../cluster-folder/member-configuration.ts';
import type { JobConnections } from './job-connections.ts';
import { Unreachable } from './machine.ts';
import type { MachineState } from './plan.ts';

export interface Reached {
  readonly host: string;
  readonly found: MachineState;
}

export interface Survey {
  readonly reached: readonly Reached[];
  readonly unreached: readonly { readonly host: string; readonly error: Unreachable }[];
}

/** Locks and inspects the machines that ssh reaches. Refuses while another job works on one of them. */
export async function surveyMachines(job: JobConnections, hosts: readonly string[]): Promise<Survey> {
  const results = await Promise.all(
    [...new Set(hosts)].map(async (host) => {
      try {
        return { host, found: await (await job.machine(host)).inspect() };
      } catch (error) {
        if (error instanceof Unreachable) return { host, error };
        throw error;
      }
    }),
  );
  return {
    reached: results.flatMap(({ host, found }) => (found === undefined ? [] : { host, found })),
    unreached: results.flatMap(({ host, error }) => (error === undefined ? [] : { host, error })),
  };
}

/** Whether a member of this cluster is installed or staged. A damaged configuration counts too. */
export function belongsTo(clusterId: string, { found }: Reached): boolean {
  const text = found.configuration ?? found.nextConfiguration ?? '';
  // The file of another cluster can have the id in a comment or a URL.
  return (/^[ \t]*(?:server\.)?cluster_id[ \t]*=[^#\n]*/m.exec(text)?.[0] ?? text).includes(clusterId);
}

export function configurationOn({ host, found }: Reached): MemberConfiguration {
  return parseConfiguration(found.configuration ?? found.nextConfiguration ?? '', `${host}:/etc/env-cli/member.toml`);
}
