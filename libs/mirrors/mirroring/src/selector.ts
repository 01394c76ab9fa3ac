import type { Label } from '@env-cli/keyspace';
import { unreachable } from '@env-cli/support';

/** One requirement of a label selector. */
export type LabelRequirement =
  | { readonly kind: 'has'; readonly key: string }
  | { readonly kind: 'has-not'; readonly key: string }
  /** The label exists, and its value is one of `values`. `k=v` is `in` with one value. The values are sorted and unique. */
  | { readonly kind: 'in'; readonly key: string; readonly values: readonly string[] }
  /**
   * The label does not exist, or its value is none of `values`. `k!=v` is `not-in` with one value. The values are sorted and
   * unique.
   */
  | { readonly kind: 'not-in'; readonly key: string; readonly values: readonly string[] };

/** Requirements that an environment must meet. All environments match an empty selector. */
export type LabelSelector = readonly LabelRequirement[];

/** Whether labels meet all requirements of a selector. */
export function matchesLabels(selector: LabelSelector, labels: readonly Label[]): boolean {
  return selector.every((requirement) => {
    const value = labels.find((label) => label.key === requirement.key)?.value;
    switch (requirement.kind) {
      case 'has':
        return value !== undefined;
      case 'has-not':
        return value === undefined;
      case 'in':
        return value !== undefined && requirement.values.includes(value);
      case 'not-in':
        return value === undefined || !requirement.values.includes(value);
      default:
        return unreachable(requirement);
    }
  });
}

/** The canonical form of a selector: `k`, `!k`, `k=v`, `k!=v`, `k in (a,b)` and `k notin (a,b)`, joined by commas. */
export function formatLabelSelector(selector: LabelSelector): string {
  return selector.map(formatRequirement).join(',');
}

function formatRequirement(requirement: LabelRequirement): string {
  switch (requirement.kind) {
    case 'has':
      return requirement.key;
    case 'has-not':
      return `!${requirement.key}`;
    case 'in':
      return requirement.values.length === 1
        ? `${requirement.key}=${requirement.values[0]}`
        : `${requirement.key} in (${requirement.values.join(',')})`;
    case 'not-in':
      return requirement.values.length === 1
        ? `${requirement.key}!=${requirement.values[0]}`
        : `${requirement.key} notin (${requirement.values.join(',')})`;
    default:
      return unreachable(requirement);
  }
}
