import { createHash } from 'node:crypto';
import { type AuditFileHeader, FilesCheck, headerIn } from '@env-cli/audit';

import { refusedError } from '../../errors/cli-error.ts';
import { inputLimits, readInput } from '../../formats/bounded-input.ts';
import { type Invocation, withClient } from '../../invocation.ts';
import { printAsData } from '../../output/data-output.ts';
import { printData, printMessage } from '../../output/io.ts';

interface NamedFile {
  readonly path: string;
  readonly header: AuditFileHeader;
}

export interface VerifyFlags {
  /** Compare the files with the hashes that the cluster stores. */
  readonly anchors?: boolean;
}

/** `env-cli audit verify FILES…`. Rejects with the first gap. */
export async function verify(invocation: Invocation, paths: readonly string[], { anchors = false }: VerifyFlags): Promise<void> {
  const files: NamedFile[] = [];
  for (const path of paths) {
    const header = headerIn(await readInput(invocation.io, path, inputLimits.audit));
    if (header === null) throw refusedError(`${path} is no audit file, or its first line was changed.`);
    files.push({ path, header });
  }
  files.sort(
    (a, b) =>
      a.header.clusterId.localeCompare(b.header.clusterId) || a.header.member - b.header.member || a.header.file - b.header.file,
  );
  const check = new FilesCheck((...parts) => {
    const hash = createHash('sha256');
    for (const part of parts) hash.update(part);
    return hash.digest('hex');
  });
  if (anchors) {
    await withClient(invocation, async (client) => {
      for (const member of new Set(files.map(({ header }) => header.member)))
        for (const anchor of await client.access.auditAnchors(member)) check.expect(member, anchor);
    });
  }
  for (const [at, { path, header }] of files.entries()) {
    const gap = check.add(path, await readInput(invocation.io, path, inputLimits.audit));
    if (gap === null) continue;
    const { line, problem } = gap;
    const isLast = files[at + 1]?.header.member !== header.member;
    if (gap.kind !== 'unfinished' || !isLast) throw refusedError(`${path}, line ${line}: ${problem}.`);
    await printMessage(invocation.io, `${path}, line ${line}: ${problem}.`);
  }
  const unconfirmed = check.unconfirmed();
  if (unconfirmed !== null) {
    const { member, sequence } = unconfirmed;
    throw refusedError(
      `member ${member}: the cluster stores another hash of record ${sequence}, so the files were replaced or end too early.`,
    );
  }
  const members = check.members.map(({ clusterId, member, from, end }) => ({
    clusterId,
    member,
    first: from.sequence + 1,
    last: end.sequence,
  }));
  if (await printAsData(invocation, { members })) return;
  const lines = members.map(
    ({ member, first, last }) => `member ${member}: records ${first} to ${last} are complete and unchanged\n`,
  );
  await printData(invocation.io, lines.join(''));
  if (!anchors)
    await printMessage(
      invocation.io,
      'This check cannot detect files that were rewritten with new hashes. To compare them with the cluster, add --anchors.',
    );
}
