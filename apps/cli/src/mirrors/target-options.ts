import { posix, resolve, win32 } from 'node:path';

import type { Mirror, MirrorTarget } from '@env-cli/client';
import type { MirrorProvider, TargetOption } from '@env-cli/provider-common';
import { mirrorProviders } from '@env-cli/provider-registry';
import { parseDurationMs } from '@env-cli/support';
import { type Command, Help, InvalidArgumentError, Option } from 'commander';

import { usageError } from '../errors/cli-error.ts';

/** Values of flags, by the names that commander derives from the flags. */
export type TargetFlags = Readonly<Record<string, unknown>>;

const providers: readonly MirrorProvider[] = Object.values(mirrorProviders);

/** Each flag once: providers can share a flag. If its meaning depends on the provider, the help says all of them. */
const options = mergedByFlag(providers.flatMap((provider) => provider.options));
const updatable = mergedByFlag(providers.flatMap((provider) => provider.options.filter(({ canUpdate }) => canUpdate)));

export const targetHeading = 'Options of the target:';

/** Adds the flags that select a provider, and the flags of its options. */
export function addTargetOptions(command: Command): Command {
  for (const { flag, text } of providers) command.addOption(new Option(flag, text).helpGroup(targetHeading));
  for (const option of options)
    if (!providers.some(({ flag }) => flag === option.flag)) command.addOption(flagOf(option).helpGroup(targetHeading));
  return command;
}

/** Replaces the long list of these flags by one line, in the help of the verbs that `parent` gets afterwards. */
export function referToTargetOptions(parent: Command): void {
  parent.configureHelp({
    ...parent.configureHelp(),
    formatItemList: (heading, items, helper) =>
      new Help().formatItemList(heading, heading === targetHeading ? ["  See 'env-cli help mirror create'."] : items, helper),
  });
}

/** Adds the flags of those options that an existing mirror can change. */
export function addTargetUpdateOptions(command: Command): Command {
  for (const option of updatable) {
    const { flag } = option;
    command.addOption(flagOf(option).helpGroup(targetHeading));
    if (!flag.includes('<')) command.addOption(new Option(`--no-${flag.slice(2)}`, `turn off ${flag}`).helpGroup(targetHeading));
  }
  return command;
}

/** The target that the flags of `mirror create` describe. */
export function targetOf(flags: TargetFlags, defaultProvider: string | null): MirrorTarget {
  const selected = providers.filter(({ flag }) => flags[attributeOf(flag)] !== undefined);
  const [provider = providers.find(({ name }) => name === defaultProvider)] = selected;
  const choice = listed(providers.map(({ flag }) => flag));
  if (provider === undefined) throw usageError(`the target is missing. Use ${choice}`);
  if (selected.length > 1) throw usageError(`a mirror has only one target. Use ${choice}`);
  return { provider: provider.name, ...propertiesOf(flags, provider, longFlagOf(provider.flag)) } as MirrorTarget;
}

export function namesProvider(flags: TargetFlags): boolean {
  return providers.some(({ flag }) => flags[attributeOf(flag)] !== undefined);
}

/** Whether a flag describes a target or one of its options. */
export function hasTarget(flags: TargetFlags): boolean {
  return [...providers, ...options].some(({ flag }) => flags[attributeOf(flag)] !== undefined);
}

/** Whether a flag of `mirror update` changes the target. */
export function changesTarget(flags: TargetFlags): boolean {
  return updatable.some(({ flag }) => flags[attributeOf(flag)] !== undefined);
}

/** The target of a mirror with the changes of the flags of `mirror update`. */
export function updatedTargetOf({ name, target }: Mirror, flags: TargetFlags): MirrorTarget {
  if (!changesTarget(flags)) return target;
  const provider = providers.find((each) => each.name === target.provider);
  const changes = propertiesOf(flags, provider ?? null, `mirror ${name}, whose provider is ${target.provider}`);
  return { ...target, ...changes };
}

/** Names the target of a mirror in lists and messages. */
export function formatTarget({ target }: Mirror): string {
  const provider = providers.find(({ name }) => name === target.provider);
  return provider?.describe({ ...target }) ?? 'a kind of target that this version of env-cli does not support';
}

function mergedByFlag(all: readonly TargetOption[]): readonly TargetOption[] {
  const merged = new Map<string, TargetOption>();
  for (const option of all) {
    const { text } = merged.get(option.flag) ?? option;
    merged.set(option.flag, { ...option, text: text.includes(option.text) ? text : `${text}; or ${option.text}` });
  }
  return [...merged.values()];
}

function propertiesOf(flags: TargetFlags, provider: MirrorProvider | null, subject: string): Record<string, unknown> {
  const properties: Record<string, unknown> = {};
  for (const option of options) {
    const value = flags[attributeOf(option.flag)];
    if (value === undefined) continue;
    if (provider?.options.some(({ flag }) => flag === option.flag) !== true) {
      throw usageError(`${longFlagOf(option.flag)} cannot be used with ${subject}`);
    }
    properties[option.property] =
      option.argument === 'path' && typeof value === 'string' ? absolutePath(value, longFlagOf(option.flag)) : value;
  }
  return properties;
}

/** The path is on the machine of the leader, which can run another operating system. */
function absolutePath(path: string, flag: string): string {
  if (posix.isAbsolute(path) || win32.isAbsolute(path)) return path;
  const next = `If the members run on this machine, use ${flag} ${resolve(path)}`;
  throw usageError(`${flag} ${path} is not an absolute path. The directory is on the machine of the leader. ${next}`);
}

function flagOf({ flag, text, choices, argument, isValid, allowed }: TargetOption): Option {
  const option = new Option(flag, text);
  if (!flag.includes('<')) return option;
  if (choices !== undefined) return option.choices(choices);
  if (argument === 'list') return option.argParser((given, earlier?: string) => (earlier ? `${earlier},${given}` : given));
  if (argument !== 'integer' && argument !== 'duration') return option;
  return option.argParser((given) => {
    const value = argument === 'duration' ? Math.ceil(parseDurationMs(given) ?? Number.NaN) : Number(given);
    if (Number.isInteger(value) && isValid(String(value))) return value;
    throw new InvalidArgumentError(`It must be ${allowed}.`);
  });
}

function attributeOf(flag: string): string {
  return new Option(flag).attributeName();
}

function longFlagOf(flag: string): string {
  return flag.split(' ', 1)[0]!;
}

function listed(words: readonly string[]): string {
  return words.length < 2 ? words.join('') : `${words.slice(0, -1).join(', ')} or ${words.at(-1)}`;
}
