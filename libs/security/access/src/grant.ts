import { ByteReader, ByteWriter, MalformedBytes } from '@env-cli/support';

import { readOrigin, type WithOrigin, writeOrigin } from './origin.ts';
import type { Scope } from './scope.ts';
import { type Role, roles } from './verbs.ts';

/** The identity of a grant. A cluster has at most one grant with the same subject, role and scope. */
export interface GrantKey extends Scope {
  /** The identities that get the rights. See `subject.ts`. */
  readonly subject: string;
  readonly role: Role;
}

/** A grant as an administrator gives it. */
export interface GrantInput extends GrantKey {
  /** End of the grant in milliseconds since 1970. 0 for a permanent one. */
  readonly untilMs: number;
  /**
   * The targets to which the subject can create mirrors: a target key, or a prefix of target keys that ends in `/`. Sorted. The
   * verb `mirror` gives nothing without a target.
   */
  readonly targets: readonly string[];
}

/** The end and the targets that a grant had before a later one replaced it. */
export type EarlierGrant = Pick<GrantInput, 'untilMs' | 'targets'> & WithOrigin;

/** Earlier forms of one grant. The oldest ones stay, so that a thief cannot displace them. */
export const earlierGrantsMax = 4;

/** A stored grant. Rights only add up; there are no rules that deny. */
export interface Grant extends GrantInput, WithOrigin {
  /** The principal that gave it, the reason, and the time in milliseconds since 1970. */
  readonly givenBy: string;
  readonly reason: string;
  readonly givenAtMs: number;
  /** The version of the rules that changed this grant last. */
  readonly version: number;
  /** The oldest is first. A revocation returns to the last one that no thief has made. Feature level 9. */
  readonly earlier?: readonly EarlierGrant[];
}

const format = 1;
export const grantPrefix = 'g';

/** The key of the row: the prefix, subject, role code, namespace and names. None of them contains a zero character. */
export function keyOfGrant({ subject, role, namespace, names }: GrantKey): string {
  return `${grantPrefix}${subject}\0${String.fromCharCode(roles.indexOf(role) + 1)}${namespace}\0${names}`;
}

export function encodeGrant(grant: Grant): Uint8Array {
  const { untilMs, targets, givenBy, reason, givenAtMs, version } = grant;
  const writer = new ByteWriter().u8(format).varint(version).varint(untilMs).varint(givenAtMs).text(givenBy).text(reason);
  writer.varint(targets.length);
  for (const target of targets) writer.text(target);
  if (grant.origin === undefined && grant.earlier === undefined) return writer.take();
  writeOrigin(writer, grant).varint(grant.earlier?.length ?? 0);
  for (const each of grant.earlier ?? []) {
    writeOrigin(writer, each).varint(each.untilMs).varint(each.targets.length);
    for (const target of each.targets) writer.text(target);
  }
  return writer.take();
}

/** Decodes a row. `key` is the result of {@link keyOfGrant}. */
export function decodeGrant(key: string, value: Uint8Array): Grant {
  const subjectEnd = key.indexOf('\0');
  const namespaceEnd = key.indexOf('\0', subjectEnd + 2);
  const role = roles[key.charCodeAt(subjectEnd + 1) - 1];
  const reader = new ByteReader(value);
  if (role === undefined || reader.u8() !== format) throw new MalformedBytes('a grant of an unknown role or format');
  const row = {
    subject: key.slice(grantPrefix.length, subjectEnd),
    role,
    namespace: key.slice(subjectEnd + 2, namespaceEnd),
    names: key.slice(namespaceEnd + 1),
    version: reader.varint(),
    untilMs: reader.varint(),
    givenAtMs: reader.varint(),
    givenBy: reader.text(),
    reason: reader.text(),
  };
  const targets = Array.from({ length: reader.varint() }, () => reader.text());
  const origin = readOrigin(reader);
  const readEarlier = (): EarlierGrant => ({
    ...readOrigin(reader),
    untilMs: reader.varint(),
    targets: reader.list(() => reader.text()),
  });
  const earlier = reader.remaining > 0 ? reader.list(readEarlier) : [];
  reader.end();
  return { ...row, targets, ...origin, ...(earlier.length > 0 && { earlier }) };
}

/** The grant with no later end and no further targets than `limit`. The same object if it has none. */
export function narrowed<G extends GrantInput>(grant: G, limit: Pick<GrantInput, 'untilMs' | 'targets'>): G {
  const untilMs = (limit.untilMs || Infinity) < (grant.untilMs || Infinity) ? limit.untilMs : grant.untilMs;
  const targets = grant.targets.filter((target) => limit.targets.includes(target));
  return untilMs === grant.untilMs && targets.length === grant.targets.length ? grant : { ...grant, untilMs, targets };
}
