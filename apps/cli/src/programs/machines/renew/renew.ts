import { shellWord } from '@env-cli/support';

import { nextAuthorityName } from '../../../certificates/certificate-folder.ts';
import { ClusterFolder, markerEdit } from '../../../cluster-folder/cluster-folder.ts';
import { refusedError } from '../../../errors/cli-error.ts';
import type { Invocation } from '../../../invocation.ts';
import { printMessage } from '../../../output/io.ts';
import { replaceContextFiles } from '../../../settings/context-files.ts';
import { requireAllMembers } from '../all-members.ts';
import { endMsOf } from '../authorities.ts';
import type { JobFlags } from '../job-options.ts';
import { type Job, runJob } from '../job.ts';
import { omissionWarnings } from '../plan.ts';
import type { Renewal } from './certificate-edits.ts';
import { lostMembers } from './lost-members.ts';
import { contextTasks, outdatedContexts } from './own-contexts.ts';
import { endDayOf, remainingTasks, userTasks } from './remaining-tasks.ts';
import { lacksAdministrator, type RenewalKind, type Stage, stagesOf } from './stages.ts';

export interface RenewFlags extends JobFlags {
  readonly days: number;
  readonly newCa?: boolean;
  readonly retireOldCa?: boolean;
  readonly federation?: string;
}

const verb = 'renew';

const summaries: Readonly<Record<RenewalKind | 'expired-ca' | 'kept-ca', string>> = {
  'same-ca': 'The members and the administrator get new keys and certificates with the same names.',
  'new-ca': 'The members will also trust a new CA. They present certificates of the old CA, so all clients keep working.',
  'kept-ca':
    'The members already trust a new CA, so no other one is created. If its key has leaked, finish with --retire-old-ca, and replace the CA again.',
  'retire-old-ca':
    'Each member restarts twice. Clients that lack the new CA, or have a certificate of the old CA, lose their access. So do connections that were created before --new-ca.',
  'expired-ca':
    'The CA has expired or cannot renew expired certificates, so a new CA replaces it at once. All clients need the new certs/ca.pem.',
};

/** `env-cli cluster renew FOLDER`. */
export async function renew(invocation: Invocation, path: string, flags: RenewFlags): Promise<void> {
  await runJob(invocation, { verb, path, flags }, async (job) => {
    const { folder } = job;
    const kind = kindOf(folder, flags);
    const lost = await lostMembers(job, (folder.marker?.data?.['lost'] ?? '') !== '');
    const renewal = { ...renewalOf(folder, flags), lost: lost.map(({ id }) => id) };
    let retired = folder.marker?.data?.['retired'] ?? '';
    // After the removal of the old CA, the folder only has to reach the machines.
    const stages = await stagesOf(folder, retired === '' ? kind : 'same-ca', renewal);
    const removedFirst = stages[0]!.retired ?? retired;
    const hasExpiredCa = removedFirst !== '' && endMsOf(removedFirst) < Date.now();
    // Without the old key, the job cannot wait until it can watch the members, or until the cluster can spare one.
    const needsInterruption = !folder.has('certs/ca-key.pem') && (lost.length > 0 || lacksAdministrator(folder, renewal.admin));
    const isUnwatched = needsInterruption || folder.marker?.data?.['unwatched'] === 'true';
    const scope = {
      outage: hasExpiredCa || isUnwatched,
      only: folder.members.filter((member) => !lost.some(({ id }) => id === member.id)).map(({ id }) => id),
    };
    const leftOut = lost.map(
      ({ id, host }) =>
        `${host} is unreachable or lacks its member, and is left out. Afterwards, run 'env-cli cluster replace ${shellWord(path)} ${id} HOST', or 'cluster apply' if it returns.`,
    );
    const lockedOut = kind === 'retire-old-ca' ? userTasks(folder, renewal) : [];
    const planned = folder.with(stages[0]!.edits);
    const plan = await job.check({ ...scope, folder: planned });
    if (kind !== 'same-ca' && !plan.isOutage) await requireAllMembers(job, planned);
    const keepsNextCa = kind === 'new-ca' && folder.marker === null && folder.has(`certs/${nextAuthorityName}.pem`);
    const summary = summaries[hasExpiredCa || stages[0]!.retired !== undefined ? 'expired-ca' : keepsNextCa ? 'kept-ca' : kind];
    const interruption = isUnwatched
      ? ['The members restart without waiting for each other, so the cluster is briefly unavailable.']
      : [];
    const words = kind === 'same-ca' ? [] : [`--${kind}`];
    const doubt =
      needsInterruption && folder.marker === null
        ? `the restarts interrupt the service. Nothing was changed. To accept that, run '${job.command(verb, ...words, '--yes')}'`
        : null;
    if (!(await job.confirm(plan, [summary, ...interruption, ...lockedOut, ...leftOut], doubt))) return;

    for (const stage of stages) {
      retired = stage.retired ?? retired;
      if (changesFolder(folder, stage)) {
        await job.step(stage.step);
        folder.write({
          ...stage.edits,
          ...markerEdit({ verb, words, data: { kind, retired, lost: renewal.lost.join(), unwatched: String(isUnwatched) } }),
        });
      }
      await updateContexts(job, renewal, retired);
      await job.apply(scope);
    }
    folder.write(markerEdit(null));
    const lines = [
      `The certificates of the members are valid until ${endDayOf(folder.read(`${folder.members[0]!.name}/member.pem`))}. Back up the folder.`,
      ...(retired === ''
        ? []
        : [`The old CA is retired. Clients trust it until they get the new ${folder.pathOf('certs/ca.pem')}.`]),
      ...leftOut,
      ...omissionWarnings(plan),
      ...(isUnwatched ? contextTasks(invocation.io.env, folder, renewal.admin, []) : []),
      ...remainingTasks(folder, renewal),
    ];
    for (const line of lines) await printMessage(invocation.io, line);
  });
}

function kindOf({ marker, path }: ClusterFolder, { newCa = false, retireOldCa = false }: RenewFlags): RenewalKind {
  const kind = newCa ? 'new-ca' : retireOldCa ? 'retire-old-ca' : 'same-ca';
  // The other kinds include a renewal with the same CA.
  if (marker === null || [kind, 'same-ca'].includes(marker.data?.['kind'] ?? '')) return kind;
  const words = [path, ...marker.words].map((word) => shellWord(word)).join(' ');
  throw refusedError(`the change of the CA is unfinished. Nothing was changed. Run 'env-cli cluster renew ${words}' first`);
}

function renewalOf(folder: ClusterFolder, { admin, days, federation }: RenewFlags): Renewal {
  const own = folder.has('certs/federation-ca-key.pem') ? folder : null;
  return {
    admin: folder.has('certs/ca-key.pem') ? folder.adminName(admin) : folder.wantedAdmin(admin),
    days,
    isContinued: folder.marker !== null,
    federation: federation === undefined ? own : ClusterFolder.open(federation),
  };
}

function changesFolder(folder: ClusterFolder, { edits }: Stage): boolean {
  return Object.entries(edits).some(([file, text]) => text !== (folder.has(file) ? folder.read(file) : null));
}

async function updateContexts(job: Job, { admin }: Renewal, retired: string): Promise<void> {
  const { env } = job.invocation.io;
  for (const [name, files] of outdatedContexts(env, job.folder, { admin, retired })) {
    await job.step(`Updating the context ${name}`);
    replaceContextFiles(env, name, files);
  }
}
