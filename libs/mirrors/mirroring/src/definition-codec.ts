import { assert, type ByteReader, type ByteWriter, MalformedBytes } from '@env-cli/support';

import type { Adoption, DriftPolicy, LeavePolicy, MirrorDefinition, MirrorLayout, MirrorOption } from './definition.ts';
import { formatLabelSelector } from './selector.ts';
import { parseLabelSelector } from './selector-parser.ts';

const layouts = ['per-variable', 'blob'] as const satisfies MirrorLayout[];
const leavePolicies = ['delete', 'leave', 'release'] as const satisfies LeavePolicy[];
const driftPolicies = ['overwrite', 'report', 'import'] as const satisfies DriftPolicy[];
const regionPolicies = [undefined, 'copies', 'follow-home'] as const satisfies MirrorDefinition['regions'][];
const variableChoices = [undefined, 'secret', 'plain'] as const satisfies MirrorDefinition['variables'][];
const adoptionFlag = 0x80;
const choicesFlag = 0x40;
const exactFlag = 0x20;

/**
 * Writes name, prefix, selector, provider, target key, number of options, and the key and value of each option. Then follow
 * layout, leave policy and drift policy (one byte each, an index of the lists above), the delete limit in percent and the flags
 * (one byte each). The lowest bit of the flags is `paused`, and the next ones are the index of the region policy. The highest says that
 * an adoption follows. The one below says that the scan interval (0: none) and the index of the choice of variables come last.
 * The next one is `isExact`.
 */
export function writeDefinition(writer: ByteWriter, definition: MirrorDefinition): void {
  const { adoption, scanIntervalMs, variables } = definition;
  const hasChoices = scanIntervalMs !== undefined || variables !== undefined;
  const sections = (adoption ? adoptionFlag : 0) | (hasChoices ? choicesFlag : 0) | (definition.isExact ? exactFlag : 0);
  writer
    .text(definition.name)
    .text(definition.prefix)
    .text(formatLabelSelector(definition.labels))
    .text(definition.provider)
    .text(definition.targetKey)
    .varint(definition.options.length);
  for (const { key, value } of definition.options) writer.text(key).text(value);
  writer
    .u8(layouts.indexOf(definition.layout))
    .u8(leavePolicies.indexOf(definition.onLeave))
    .u8(driftPolicies.indexOf(definition.onDrift))
    .u8(definition.deleteShareMaxPercent)
    .u8((regionPolicies.indexOf(definition.regions) << 1) | (definition.paused ? 1 : 0) | sections);
  if (adoption !== undefined) writeAdoption(writer, adoption);
  if (hasChoices) writer.varint(scanIntervalMs ?? 0).u8(variableChoices.indexOf(variables));
}

function writeAdoption(writer: ByteWriter, adoption: Adoption): void {
  writer.u8(Number(adoption.managed)).u8(Number(adoption.encrypt)).text(adoption.omittedPrefix).varint(adoption.spellings.length);
  for (const spelling of adoption.spellings) writer.text(spelling);
}

export function readDefinition(reader: ByteReader): MirrorDefinition {
  const name = reader.text();
  const prefix = reader.text();
  const labels = parseLabelSelector(reader.text());
  if (labels.kind === 'error')
    throw new MalformedBytes(`the selector of a mirror is invalid at position ${labels.position}: ${labels.problem}`);
  const provider = reader.text();
  const targetKey = reader.text();
  const options: MirrorOption[] = [];
  for (let left = reader.varint(); left > 0; left--) options.push({ key: reader.text(), value: reader.text() });
  return {
    name,
    prefix,
    labels: labels.selector,
    provider,
    targetKey,
    options,
    layout: oneOf(layouts, reader),
    onLeave: oneOf(leavePolicies, reader),
    onDrift: oneOf(driftPolicies, reader),
    deleteShareMaxPercent: reader.u8(),
    ...readFlags(reader),
  };
}

function readFlags(reader: ByteReader): Pick<MirrorDefinition, 'paused' | 'regions' | 'adoption' | 'isExact' | keyof Choices> {
  const byte = reader.u8();
  const flags = byte & ~(adoptionFlag | choicesFlag | exactFlag);
  if (flags >> 1 >= regionPolicies.length) throw new MalformedBytes('an unknown policy of a mirror');
  const regions = regionPolicies[flags >> 1];
  return {
    paused: (flags & 1) === 1,
    ...(regions && { regions }),
    ...((byte & exactFlag) !== 0 && { isExact: true }),
    ...((byte & adoptionFlag) !== 0 && { adoption: readAdoption(reader) }),
    ...((byte & choicesFlag) !== 0 && readChoices(reader)),
  };
}

type Choices = Pick<MirrorDefinition, 'scanIntervalMs' | 'variables'>;

function readChoices(reader: ByteReader): Choices {
  const [scanIntervalMs, choice] = [reader.varint(), reader.u8()];
  if (choice >= variableChoices.length) throw new MalformedBytes('an unknown policy of a mirror');
  const variables = variableChoices[choice];
  return { ...(scanIntervalMs > 0 && { scanIntervalMs }), ...(variables && { variables }) };
}

function readAdoption(reader: ByteReader): Adoption {
  const head = { managed: oneOf([false, true], reader), encrypt: oneOf([false, true], reader), omittedPrefix: reader.text() };
  const spellings: string[] = [];
  for (let left = reader.varint(); left > 0; left--) spellings.push(reader.text());
  return { ...head, spellings };
}

function oneOf<T>(values: readonly T[], reader: ByteReader): T {
  const value = values[reader.u8()];
  if (value === undefined) throw new MalformedBytes('an unknown policy of a mirror');
  return value;
}

/** Whether two target keys are equal, or one contains the other. */
export function targetsOverlap(a: string, b: string): boolean {
  const [shorter, longer] = a.length < b.length ? [a, b] : [b, a];
  assert(shorter.length > 0, 'a target key is not empty');
  return longer === shorter || longer.startsWith(`${shorter}/`);
}
