import { posix, resolve, win32 } from 'node:path';

import type { GenericTarget, Mirror, MirrorTarget } from '@env-cli/client';
import type { MirrorProvider, TargetOption } from '@env-cli/provider-common';
import { shellWord } from '@env-cli/support';
import { InvalidArgumentError } from 'commander';

import { usageError } from '../errors/cli-error.ts';
import { attributeOf, changesTarget, flagOf, options, providers, type TargetFlags } from './target-options.ts';

/**
 * The target that the flags of `mirror create` describe. A kind with its own flags gets its own type, also with `--to`, because
 * the questions before a loss read it.
 */
export function targetOf(flags: TargetFlags, defaultProvider: string | null): MirrorTarget {
  const selected = providers.filter(({ flag }) => flags[attributeOf(flag)] !== undefined);
  const choice = `${providers.map(({ flag }) => flag).join(', ')} or --to <kind>`;
  if (selected.length > 1) throw usageError(`a mirror has only one target. Use ${choice}`);
  const [flagged] = selected;
  if (flagged !== undefined && flags.to !== undefined)
    throw usageError(`--to and ${longFlagOf(flagged.flag)} both name the kind of target. Remove one of them`);
  const kind = flags.to ?? flagged?.name ?? defaultProvider;
  if (kind === null) throw usageError(`the target is missing. Use ${choice}`);
  const provider = providers.find(({ name }) => name === kind);
  if (provider === undefined) return withOptions({ provider: 'generic', kind, options: {} }, flags);
  return withProperties({ provider: kind }, flags, provider, flags.to === undefined ? longFlagOf(provider.flag) : `--to ${kind}`);
}

/** The target of a mirror with the changes of the flags of `mirror update`. */
export function updatedTargetOf({ name, target }: Mirror, flags: TargetFlags): MirrorTarget {
  if (!changesTarget(flags)) return target;
  if (target.provider === 'generic') return withOptions(target, flags);
  const provider = providers.find((each) => each.name === target.provider);
  return withProperties(target, flags, provider, `mirror ${name}, whose provider is ${target.provider}`);
}

/** Names the target of a mirror in lists and messages. */
export function formatTarget({ target }: Mirror): string {
  if (target.provider === 'generic') {
    const settings = Object.entries(target.options).map(([name, value]) => `${name}=${value}`);
    return settings.length === 0 ? target.kind : `${target.kind} (${settings.join(', ')})`;
  }
  const provider = providers.find(({ name }) => name === target.provider);
  return provider?.describe({ ...target }) ?? 'a kind of target that this version of env-cli does not support';
}

/** Each flag sets the option with its name. The member checks the options. */
function withOptions(target: GenericTarget, flags: TargetFlags): GenericTarget {
  const given = givenOptionsOf(flags);
  for (const { flag, argument } of options) {
    const value = flags[attributeOf(flag)] as string | number | boolean | undefined;
    if (value === undefined) continue;
    const name = longFlagOf(flag).slice(2).replaceAll('-', '_');
    if (given.has(name)) throw repeated(flag, name);
    given.set(name, `${value}${argument === 'duration' ? 'ms' : ''}`);
  }
  return { ...target, options: { ...target.options, ...Object.fromEntries(given) } };
}

function withProperties(target: object, flags: TargetFlags, provider: MirrorProvider | undefined, subject: string): MirrorTarget {
  const changes: Record<string, unknown> = {};
  for (const option of options) {
    const value = flags[attributeOf(option.flag)];
    if (value === undefined) continue;
    if (provider?.options.some(({ flag }) => flag === option.flag) !== true)
      throw usageError(`${longFlagOf(option.flag)} cannot be used with ${subject}`);
    changes[option.property] = option.argument === 'path' ? absolutePath(value as string, `${longFlagOf(option.flag)} `) : value;
  }
  for (const [name, text] of givenOptionsOf(flags)) {
    if (provider === undefined) throw usageError(`--option cannot be used with ${subject}`);
    // The property `writeIntervalMs` is the option `write_interval`.
    const option = provider.options.find(
      ({ property }) => property.replace(/Ms$/, '').toLowerCase() === name.replaceAll('_', ''),
    );
    if (option === undefined) {
      const next = `To list its options, run 'env-cli mirror kinds ${shellWord(provider.name)}'`;
      throw usageError(`${provider.name} has no option ${name}. ${next}`);
    }
    if (option.property in changes) throw repeated(option.flag, name);
    changes[option.property] = valueOf(option, name, text);
  }
  return Object.fromEntries(Object.entries({ ...target, ...changes }).filter(([, value]) => value !== undefined)) as MirrorTarget;
}

/** The last value of a name counts, as with other flags. */
function givenOptionsOf({ option = [] }: TargetFlags): Map<string, string> {
  return new Map(
    option.map((word) => {
      const [, name, text] = /^([a-z][a-z0-9_-]{0,31})=(.*)$/s.exec(word) ?? [];
      if (name === undefined)
        throw usageError(
          '--option needs KEY=VALUE with a key in lower case, such as repository=acme/shop. KEY= selects the default',
        );
      return [name.replaceAll('-', '_'), text!];
    }),
  );
}

/** Undefined selects the default. */
function valueOf(option: TargetOption, name: string, text: string): unknown {
  // An update keeps the tags if it omits them.
  if (text === '') return option.argument === 'list' ? '' : undefined;
  if (option.argument === 'path') return absolutePath(text, `--option ${name}=`);
  if (!option.flag.includes('<')) {
    if (text === 'true' || text === 'false') return text === 'true';
    throw usageError(`the option ${name} must be true or false`);
  }
  try {
    return flagOf(option).parseArg?.<unknown>(text, undefined) ?? text;
  } catch (error) {
    throw error instanceof InvalidArgumentError ? usageError(`the option ${name} must be ${option.allowed}`) : error;
  }
}

function repeated(flag: string, name: string): Error {
  return usageError(`${longFlagOf(flag)} and --option ${name} set the same option. Remove one of them`);
}

/** The path is on the machine of the leader, which can run another operating system. `start` precedes it in the command. */
function absolutePath(path: string, start: string): string {
  if (posix.isAbsolute(path) || win32.isAbsolute(path)) return path;
  const next = `If the members run on this machine, use ${start}${resolve(path)}`;
  throw usageError(`${start}${path} is not an absolute path. The directory is on the machine of the leader. ${next}`);
}

function longFlagOf(flag: string): string {
  return flag.split(' ', 1)[0]!;
}
