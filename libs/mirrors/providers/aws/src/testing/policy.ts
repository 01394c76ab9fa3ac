/** Evaluates IAM policies, as far as those of the manual need it (IAM User Guide, "Policy evaluation logic"). */
import { readFileSync } from 'node:fs';

import { assert } from '@env-cli/support';

import { replaced } from '../../../../../../test/support/examples.ts';

export interface Statement {
  readonly Sid?: string;
  readonly Effect: 'Allow' | 'Deny';
  readonly Action: string | readonly string[];
  readonly Resource: string | readonly string[];
  readonly Condition?: Readonly<Record<string, Readonly<Record<string, string>>>>;
}

/** An action on a resource. */
export interface Permission {
  readonly action: string;
  /** An ARN, or `*` if the action has no type of resource. */
  readonly resource: string;
  /** The condition keys of the request. */
  readonly context?: Readonly<Record<string, string>>;
}

/** The code blocks in one language on the pages about AWS. */
export function manualBlocks(language: 'json' | 'sh'): string[] {
  return ['mirrors/aws.md', 'mirrors/aws-workloads.md'].flatMap((page) => {
    const text = readFileSync(new URL(`../../../../../../docs/${page}`, import.meta.url), 'utf8');
    return [...text.matchAll(/^```(\w+)\n(.*?)^```/gms)].filter((block) => block[1] === language).map((block) => block[2]!);
  });
}

/** The statements of all policies in the manual, with the names that a reader would replace, such as `{ 'env-cli': 'acme' }`. */
export function manualPolicy(replacements: Readonly<Record<string, string>> = {}): Statement[] {
  const policies: { readonly Statement: Statement[] }[] = JSON.parse(replaced(`[${manualBlocks('json').join()}]`, replacements));
  return policies.flatMap((policy) => policy.Statement);
}

/** An explicit denial, which overrides all other statements. */
export function denial(Action: Statement['Action'], Resource = '*'): Statement {
  return { Effect: 'Deny', Action, Resource };
}

export function allows(policy: readonly Statement[], permission: Permission): boolean {
  const effects = new Set(policy.filter((statement) => applies(statement, permission)).map(({ Effect }) => Effect));
  return effects.has('Allow') && !effects.has('Deny');
}

function applies({ Action, Resource, Condition = {} }: Statement, { action, resource, context = {} }: Permission): boolean {
  const { StringEquals = {}, ...others } = Condition;
  assert(Object.keys(others).length === 0, 'the policy has no other condition than StringEquals');
  const isMet = Object.entries(StringEquals).every(([key, value]) => context[key] === value);
  return isMet && matches(Action, action) && matches(Resource, resource);
}

function matches(patterns: string | readonly string[], name: string): boolean {
  return [patterns].flat().some((pattern) => {
    const literal = pattern.replaceAll(/[^\w*?]/g, String.raw`\$&`);
    return new RegExp(`^${literal.replaceAll('*', '.*').replaceAll('?', '.')}$`).test(name);
  });
}
