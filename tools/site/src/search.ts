/** Lets the search understand questions. The build and the browser both use this file, so it imports nothing from Node.js. */
import { stemmer } from 'stemmer';
import type { DefaultTheme } from 'vitepress';

const stopWords = new Set(
  `a about am an and any are as at be been but by can could did do does for from had has have how i if in into is it its me my of on or our
  should so some someone that the their them there these they this to was we were what when where which why will with would you your`.split(
    /\s+/,
  ),
);

/** Design notes and generated references repeat the words of the guides, but seldom answer a first question. */
const background =
  /\/(decisions|proto|test|libs|tools)\/|\/(CHANGELOG|CONTRIBUTING|ARCHITECTURE|invariants|cli|configuration|errors|metrics|conformance|access-matrix)\.html/;

/** The guide has the common case of each subject, and links to the others. */
const guide = /\/docs\/(guide\/|mirrors\/adopt\.html)/;

/** Verbs of two words whose noun is one word. */
const compounds = /\b(?:back up|fail over|log in|log out|roll back|roll out|set[ -]up)\b/gi;

const wordsOf = (text: string): string[] => text.replace(compounds, (verb) => verb.replace(/\W/, '')).split(/[^\p{L}\p{N}]+/u);

export const search: { provider: 'local'; options: DefaultTheme.LocalSearchOptions } = {
  provider: 'local',
  options: {
    miniSearch: {
      options: { tokenize: wordsOf, processTerm: (word) => (stopWords.has(word.toLowerCase()) ? null : stemmer(word)) },
      searchOptions: {
        // `title` is the heading of a section, and `titles` has the headings above it.
        boost: { title: 3, titles: 2, text: 2 },
        // Only the last word can be incomplete. In a short word, one other letter is another word rather than a typing error.
        prefix: (_word, at, words) => at === words.length - 1,
        fuzzy: (word) => (word.length > 5 ? 0.2 : false),
        boostDocument: (address: string, _word, section) => {
          const isIntroduction = (section as { titles: string[] }).titles.length === 0;
          return (background.test(address) ? 0.4 : guide.test(address) ? 1.6 : 1) * (isIntroduction ? 1.5 : 1);
        },
      },
    },
  },
};
