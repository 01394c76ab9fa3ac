import { managerOfTags } from './managers.ts';
import type { TargetOption } from './target-option.ts';

type Tags = Readonly<Record<string, string>>;

/** The tags or labels that a store accepts. */
export interface TagRules {
  /** Matches one `KEY=VALUE`. */
  readonly pair: RegExp;
  /** The characters of that pattern, as a phrase. */
  readonly characters: string;
  /** Maximum number of tags beside a stamp. */
  readonly countMax: number;
}

/** The tags of new objects. The value is one string, such as `team=shop,tier=1`. */
export function tagsOption(rules: TagRules): TargetOption {
  return {
    key: 'tags',
    property: 'tags',
    flag: '--tag <key=value>',
    text: 'tags or labels of the objects that the mirror creates, as KEY=VALUE; repeat the option, or use commas',
    default: '',
    defaultText: 'none',
    argument: 'list',
    canUpdate: true,
    isKept: true,
    isValid: (value) => {
      const pairs = pairsIn(value, rules.countMax + 1);
      if (pairs.length > rules.countMax) return false;
      return pairs.every((pair) => isAccepted(pair, rules)) && Object.keys(tagsIn(value)).length === pairs.length;
    },
    allowed: `at most ${rules.countMax} pairs KEY=VALUE of ${rules.characters}, with different keys that do not start with env-cli`,
  };
}

/** Reads the value of the option. */
export function tagsIn(value: string): Tags {
  return Object.fromEntries(pairsIn(value).map((pair) => [pair.split('=', 1)[0]!, pair.slice(pair.indexOf('=') + 1)]));
}

/** The tags of an object that the option can give to new ones. A tag that names the tool of the object would be untrue for them. */
export function reusableTagsOf(tags: Tags | null | undefined, rules: TagRules): Tags {
  return Object.fromEntries(
    Object.entries(tags ?? {}).filter(
      ([key, value]) =>
        !key.includes('=') && isAccepted(`${key}=${value}`, rules) && managerOfTags({ [key]: value }) === undefined,
    ),
  );
}

function pairsIn(value: string, countMax?: number): readonly string[] {
  return value === '' ? [] : value.split(',', countMax);
}

function isAccepted(pair: string, rules: TagRules): boolean {
  return rules.pair.test(pair) && !/^env-cli|,/i.test(pair);
}
