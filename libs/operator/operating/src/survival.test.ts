import { expect, test } from '@jest/globals';

import { endedSurvival, type LocatedMember, survivalOf } from './survival.ts';

/** A word is `REGION[/ZONE]`, `-` for no location or `?` for an unknown one. It can end in `:down`, `:learner`, `:joining` or `:REPLACED_ID`. */
function members(words: string): LocatedMember[] {
  return words.split(' ').map((word, at) => {
    const [place = '', state = ''] = word.split(':');
    const [region = '', zone = ''] = place.replace('-', '').split('/');
    const replaces = Number(state) || null;
    return {
      memberId: at + 1,
      location: place === '?' ? null : { region, zone },
      voter: state === '' || state === 'down',
      isJoining: state === 'joining' || replaces !== null,
      connected: state !== 'down',
      replaces,
    };
  });
}

test.each([
  ['eu/a us/a ap/a', { member: true, zone: true, region: true }],
  ['eu/a eu/b us/a', { member: true, zone: true, region: 'eu' }],
  ['eu/a eu/a eu/b', { member: true, zone: 'eu/a', region: 'eu' }],
  ['eu eu us us', { member: true, region: 'eu,us' }],
  ['eu eu us us ap', { member: true, region: true }],
  ['eu eu us ?:down ap', { member: true, region: 'eu' }],
  ['eu us ap:down ap:learner', { member: '1,2', region: 'eu,us' }],
  ['eu us -', { member: true }],
  ['eu:down us:learner', { member: '', zone: '', region: '' }],
])('the members %s survive losses or need locations: %j', (words, expected) => {
  const found = survivalOf(members(words)).map(({ scope, survives, needed }) => [scope, survives || needed.join()]);
  expect(Object.fromEntries(found)).toEqual(expected);
});

test.each([
  ['eu us ap', 'eu us', 'region eu,us'],
  ['eu us ?:down', 'eu us', 'region eu,us'],
  ['eu us ap', 'eu us ap eu:joining', 'region eu'],
  ['eu us ap', 'eu us ap eu:joining us:joining', null],
  ['eu us ap', 'eu us ap eu:learner', null],
  ['eu us ap:down', 'eu us ap:down ap:3', null],
  ['eu us ap:down', 'eu us ap:down us:3', 'region us'],
  ['eu us ap', 'eu us ap -:3', 'region '],
  ['eu/a eu/b eu/c', 'eu/a eu/b eu/c eu/a:3', 'zone eu/a'],
  ['eu eu us', 'eu eu', null],
  ['- - ?:down', '- -', null],
])('a change of the members from %s to %s ends the survival of: %s', (before, after, expected) => {
  const ended = endedSurvival({ before: members(before), after: members(after) });
  expect(ended && `${ended.scope} ${ended.needed.join()}`).toBe(expected);
});
