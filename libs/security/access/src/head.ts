import { ByteReader, ByteWriter, MalformedBytes } from '@env-cli/support';

/** Whether the rules apply. `dry-run` records what `on` would refuse, and refuses nothing. */
export const accessModes = ['off', 'dry-run', 'on'] as const;

export type AccessMode = (typeof accessModes)[number];

/** The row that summarises the rules. */
export interface AccessHead {
  readonly mode: AccessMode;
  /** The number of grants. */
  readonly grants: number;
  /** The number of permanent admin grants to names in certificates. Other proofs can expire while the cluster is away. */
  readonly admins: number;
  /** The numbers of tokens, issuers, and identities with a limit. */
  readonly tokens: number;
  readonly issuers: number;
  readonly identityLimits: number;
  /** The earliest end of a stored grant or token, in milliseconds since 1970. 0 if none has one. */
  readonly endsNextMs: number;
}

const format = 1;
export const headKey = 'h';

/** The head of a cluster that never had rules. */
export const emptyHead: AccessHead = {
  mode: 'off',
  grants: 0,
  admins: 0,
  tokens: 0,
  issuers: 0,
  identityLimits: 0,
  endsNextMs: 0,
};

export function encodeHead({ mode, grants, admins, tokens, issuers, identityLimits, endsNextMs }: AccessHead): Uint8Array {
  return new ByteWriter(16)
    .u8(format)
    .u8(accessModes.indexOf(mode))
    .varint(grants)
    .varint(admins)
    .varint(endsNextMs)
    .varint(tokens)
    .varint(issuers)
    .varint(identityLimits)
    .take();
}

export function decodeHead(bytes: Uint8Array): AccessHead {
  const reader = new ByteReader(bytes);
  const found = reader.u8();
  const mode = accessModes[reader.u8()];
  if (found !== format || mode === undefined) throw new MalformedBytes('the row of the access mode has an unknown format');
  const head = {
    mode,
    grants: reader.varint(),
    admins: reader.varint(),
    endsNextMs: reader.varint(),
    tokens: reader.varint(),
    issuers: reader.varint(),
    identityLimits: reader.varint(),
  };
  reader.end();
  return head;
}
