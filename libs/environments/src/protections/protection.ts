import type { Identity } from '@env-cli/access';
import type { ByteReader, ByteWriter } from '@env-cli/support';

import { readStrings, writeStrings } from '../commands/operation-codec.ts';

/** A policy that lets the environments of a scope change only by an approved request. Feature level 5. */
export interface Protection {
  readonly kind: 'protection';
  /** No schema can have this name, so the commands for schemas never find a protection. */
  readonly name: '';
  readonly scope: string;
  readonly approvals: number;
  /** Principals, and groups as `group:ISSUER/NAME`. */
  readonly approvers: readonly string[];
  readonly authors: readonly string[];
  readonly exempt: readonly string[];
  /** Any writer can approve, also the author. */
  readonly isSelfApproved: boolean;
}

export type Person = Pick<Identity, 'principal' | 'groups'>;

export function isListed(subjects: readonly string[], { principal, groups }: Person): boolean {
  return subjects.includes(principal) || groups.some((group) => subjects.includes(`group:${group}`));
}

/** An author that no list names can be a token or a pipeline of an approver, whose approval would then be its own. */
export function approvalsFor(protection: Protection, author: Person): number {
  const { approvals, approvers, authors, isSelfApproved } = protection;
  return approvals + Number(!isSelfApproved && !isListed(approvers, author) && !isListed(authors, author));
}

export function canApprove({ approvers, isSelfApproved }: Protection, author: Person, approver: Person): boolean {
  return isSelfApproved || (approver.principal !== author.principal && isListed(approvers, approver));
}

/** The approvals by other people that a change under these protections needs. */
export function strengthOf(protections: readonly Protection[]): number {
  return Math.max(0, ...protections.map(({ approvals, isSelfApproved }) => (isSelfApproved ? 0 : approvals)));
}

export function writeProtection(writer: ByteWriter, protection: Protection): ByteWriter {
  writer.text(protection.scope).varint(protection.approvals).u8(Number(protection.isSelfApproved));
  for (const names of [protection.approvers, protection.authors, protection.exempt]) writeStrings(writer, names);
  return writer;
}

export function readProtection(reader: ByteReader): Protection {
  return {
    kind: 'protection',
    name: '',
    scope: reader.text(),
    approvals: reader.varint(),
    isSelfApproved: reader.u8() === 1,
    approvers: readStrings(reader),
    authors: readStrings(reader),
    exempt: readStrings(reader),
  };
}
