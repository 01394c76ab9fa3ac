import type { SeenVariable } from '@env-cli/editing';
import type { Links } from '@env-cli/wire/messages';
import { type ReactNode, useState } from 'react';

import { counted } from '../base/wording.ts';
import { Button } from '../controls/button.tsx';
import { Tag } from '../controls/labels.tsx';
import { Difference, Side } from './difference.tsx';
import { Value } from './value.tsx';

const variablesPerPage = 20;

export interface Differences {
  readonly variables: readonly {
    readonly name: string;
    readonly before?: SeenVariable | undefined;
    readonly after?: SeenVariable | undefined;
  }[];
  readonly labelsBefore?: Readonly<Record<string, string>>;
  readonly labelsAfter?: Readonly<Record<string, string>>;
  readonly description?: string | undefined;
  readonly linksBefore?: Links | undefined;
  readonly linksAfter?: Links | undefined;
}

const labelList = (labels: Differences['labelsAfter'] = {}): string =>
  Object.entries(labels)
    .map((pair) => pair.join('='))
    .toSorted()
    .join(', ');

const parentList = (links?: Links): string => links?.parents.join(', ') ?? '';
const grantLines = (links?: Links): string[] =>
  links?.grants.map(({ scope, variables }) => `${scope || 'all environments'}: ${variables.join(', ') || 'all variables'}`) ?? [];

/** The lines that only one side has. */
const only = (side: 'before' | 'after', own: string[], other: string[]): ReactNode[] =>
  own
    .filter((line) => line !== '' && !other.includes(line))
    .map((line) => (
      <Side key={line} side={side}>
        <Value value={line} isBlock />
      </Side>
    ));

function Property({
  title,
  before,
  after,
}: {
  readonly title: string;
  readonly before: string[];
  readonly after: string[];
}): ReactNode {
  const lines = [...only('before', before, after), ...only('after', after, before)];
  return (
    lines.length > 0 && (
      <div>
        <div className="muted">{title}</div>
        <div>{lines}</div>
      </div>
    )
  );
}

/** `isComparison`: without the right `reveal`, a comparison also lists equal secrets. */
export function DifferenceList<Given extends Differences>({
  differences,
  isComparison = false,
  showsAll = false,
  nameOf,
  differenceOf = ({ before, after }) => <Difference before={before} after={after} />,
}: {
  readonly differences: Given;
  readonly isComparison?: boolean;
  /** An approval covers all variables, so its review has no pages. */
  readonly showsAll?: boolean;
  readonly nameOf?: (name: string) => ReactNode;
  readonly differenceOf?: (variable: Given['variables'][number]) => ReactNode;
}): ReactNode {
  const [count, setCount] = useState(showsAll ? Infinity : variablesPerPage);
  const { variables, description, labelsBefore, labelsAfter, linksBefore, linksAfter } = differences;
  return (
    <div className="differences">
      <Property title="Parents" before={[parentList(linksBefore)]} after={[parentList(linksAfter)]} />
      <Property title="Link grants" before={grantLines(linksBefore)} after={grantLines(linksAfter)} />
      {variables.slice(0, count).map(({ name, before, after }, at) => (
        <div key={name}>
          <div>
            {nameOf?.(name) ?? <code className="name">{name}</code>}{' '}
            {isComparison && before?.secret && after?.secret && after.valueHash === '' && <Tag>not compared</Tag>}
          </div>
          {differenceOf(variables[at]!)}
        </div>
      ))}
      <Property title="Labels" before={[labelList(labelsBefore)]} after={[labelList(labelsAfter)]} />
      {description !== undefined && (
        <div>
          <div className="muted">Description</div>
          <Side side="after">
            <Value value={description} isBlock />
          </Side>
        </div>
      )}
      {variables.length > count && (
        <p className="more">
          <Button look="small" onClick={() => setCount(count * 5)}>
            Show more of {counted(variables.length, 'variable')}
          </Button>
        </p>
      )}
    </div>
  );
}
