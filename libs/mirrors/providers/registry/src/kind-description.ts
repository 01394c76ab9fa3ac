/** What a member tells its clients about a kind of target, so that they need no code for it. */
import type { MessageInitShape } from '@bufbuild/protobuf';
import type { TargetKind, TargetOption } from '@env-cli/provider-common';
import { durationText } from '@env-cli/support';
import { type MirrorKindOptionSchema, type MirrorKindSchema, MirrorOptionType, optionNameOf } from '@env-cli/wire';

/** A kind with this many options shows all at once. */
const fewOptionsMax = 4;

export function describeKind(kind: TargetKind): MessageInitShape<typeof MirrorKindSchema> {
  const { name, text, site, options, store, list } = kind;
  return {
    name,
    description: text,
    vendor: site.vendor,
    service: site.service,
    options: options.map((option) => describeOption(option, kind)),
    accountOptions: site.account.map(optionNameOf),
    regionOption: optionNameOf(site.region ?? ''),
    adoptable: store !== null,
    stampEffect: store?.stampEffect ?? '',
    notes: list ? [list.takesEffect, list.unnoticed] : [],
  };
}

function describeOption(
  option: TargetOption,
  { options, site, list }: TargetKind,
): MessageInitShape<typeof MirrorKindOptionSchema> {
  const { property, key, text, choices = [], canUpdate = false, isConcealed = false } = option;
  const wordsOfFlag = (flag: string): string =>
    `the ${wordsOf(options.find((each) => each.flag.split(' ')[0] === flag)?.property ?? flag.slice(2))}`;
  const [type, words] = [optionTypeOf(option), wordsOf(property)];
  const isOfPlace = list !== undefined && [...site.account, site.region, 'existingVariables'].includes(property);
  return {
    name: optionNameOf(property),
    label: words.charAt(0).toUpperCase() + words.slice(1),
    description: text.replaceAll(/--[a-z-]+/g, wordsOfFlag),
    type,
    choices: type === MirrorOptionType.CHOICE ? [...choices] : [],
    defaultText: type === MirrorOptionType.SWITCH ? 'false' : defaultTextOf(option),
    main: option.default === null || options.length <= fewOptionsMax || isOfPlace,
    updatable: canUpdate,
    concealed: isConcealed,
    setting: key ?? '',
  };
}

export function optionTypeOf({ flag, choices, argument }: TargetOption): MirrorOptionType {
  if (!flag.includes('<')) return MirrorOptionType.SWITCH;
  if (flag.endsWith('<mirror>')) return MirrorOptionType.MIRROR;
  if (choices !== undefined) return MirrorOptionType.CHOICE;
  if (argument === 'duration') return MirrorOptionType.DURATION;
  return argument === 'integer' ? MirrorOptionType.INTEGER : MirrorOptionType.STRING;
}

function wordsOf(property: string): string {
  return optionNameOf(property)
    .replaceAll('_', ' ')
    .replaceAll(/\b(?:id|arn|kms)\b/g, (word) => word.toUpperCase());
}

/** A form selects the default of a choice by its value. */
function defaultTextOf({ default: value, defaultText, argument, choices }: TargetOption): string {
  if (argument === 'duration' && value !== null) return durationText(Number(value));
  return (choices ? null : defaultText?.replaceAll('`', '')) ?? value ?? '';
}
