import { variablePattern } from '@env-cli/formats';
import { keepPreviousData, useQuery } from '@tanstack/react-query';
import { Folder, Layers, type LucideIcon, Search } from 'lucide-react';
import { type KeyboardEvent, type ReactNode, useEffect, useState } from 'react';
import { useLocation } from 'wouter';

import { listNames } from '../api/environments.ts';
import { useMissingRight } from '../api/identity.ts';
import { folderOf, nameIn, routeOf } from '../base/place.ts';
import { closeDialog, Modal } from '../controls/dialog.tsx';
import { privateInput } from '../controls/fields.tsx';
import { Failure } from '../controls/states.tsx';
import { screens } from './screens.ts';

const namesMax = 8;

interface Destination {
  readonly title: string;
  readonly route: string;
  readonly icon: LucideIcon;
}

/** Completes names segment by segment, and leads to screens and searches. */
export function Palette(): ReactNode {
  const [typed, setTyped] = useState('');
  const [index, setIndex] = useState(0);
  const [isConfirmed, confirm] = useState(false);
  const [, navigate] = useLocation();
  const word = typed.trim();
  const prefix = word.toLowerCase();
  const { data, error, isFetching } = useQuery({
    queryKey: ['completion', prefix],
    queryFn: () => listNames({ prefix, delimiter: '/', pageSize: namesMax }),
    enabled: useMissingRight()('list', folderOf(prefix)) === null && /^[a-z0-9._/-]*$/.test(prefix),
    placeholderData: keepPreviousData,
  });
  const names = [
    ...(prefix.endsWith('/') ? [prefix] : []),
    ...(data?.folders ?? []),
    ...(data?.environments.map(({ name }) => name) ?? []),
  ];
  const options: Destination[] = [
    ...[...new Set(names)]
      .filter((name) => name.startsWith(prefix))
      .map((name) => ({ title: name, route: routeOf(name), icon: name.endsWith('/') ? Folder : Layers })),
    ...screens.filter(({ title }) => title.toLowerCase().startsWith(prefix)),
  ];
  if (variablePattern.test(word))
    options.push({ title: `Environments with the variable ${word}`, route: routeOf('', { variable: word }), icon: Search });
  if (word.includes('='))
    options.push({ title: `Environments with the labels ${word}`, route: routeOf('', { selector: word }), icon: Search });
  const active = options[Math.min(index, options.length - 1)];
  const go = ({ route }: Destination): void => {
    closeDialog();
    navigate(route);
  };
  // Enter after quick typing waits for the names of the last character.
  useEffect(() => {
    if (isConfirmed && !isFetching && active) go(active);
  });
  const type = (value: string): void => {
    setTyped(value);
    setIndex(0);
    confirm(false);
  };
  const onKeyDown = (event: KeyboardEvent): void => {
    const step = { ArrowDown: 1, ArrowUp: options.length - 1 }[event.key];
    if (step !== undefined) setIndex((index + step) % Math.max(1, options.length));
    else if (event.key === 'Enter') confirm(true);
    else if (event.key === 'Tab' && active && nameIn(active.route) !== '') type(active.title);
    else return;
    event.preventDefault();
  };
  return (
    <Modal label="Go to" look="dialog palette" closesOutside>
      <label className="line">
        <Search />
        <input
          {...privateInput}
          role="combobox"
          aria-label="Go to"
          aria-expanded
          aria-controls="destinations"
          aria-activedescendant={active && `to-${options.indexOf(active)}`}
          placeholder="An environment, a screen, a VARIABLE or label=value"
          value={typed}
          onChange={({ target }) => type(target.value)}
          onKeyDown={onKeyDown}
        />
      </label>
      <div id="destinations" role="listbox" aria-label="Destinations">
        {options.map((option, at) => (
          <div
            key={option.route}
            id={`to-${at}`}
            className="entry"
            role="option"
            aria-selected={option === active}
            onMouseMove={() => setIndex(at)}
            onClick={() => go(option)}
          >
            <option.icon />
            <span className="clipped">{option.title}</span>
          </div>
        ))}
      </div>
      <Failure error={error} />
      <div className="page-foot">
        <span className="grow">
          {data?.nextPageToken ? 'Type more to see further names' : options.length === 0 && !isFetching && 'No matches'}
        </span>
        <span>
          <kbd>Tab</kbd> Complete
        </span>
        <span>
          <kbd>Enter</kbd> Open
        </span>
      </div>
    </Modal>
  );
}
