import type { Wording } from './option-words.ts';

/** Only this start of a file is searched, in characters. */
const searchedCharactersMax = 2048;

/** Forms that are not read, with the way to convert them. Tables for people do not show where a value ends. */
const conversions: readonly (readonly [RegExp, Wording])[] = [
  [/^\s*```/, 'Remove the lines with ``` around the content.'],
  [/^=== .* Config Vars/m, "This is a table of Heroku. Export it with 'heroku config --json'."],
  [/^Key +Value\s+--- +-----/m, "This is a table of Vault. Export it with 'vault kv get -format=json'."],
  [/^┌─/m, "This is a table. Export it with 'doppler secrets --json' or 'infisical export --format=json'."],
  [
    /^(?:PARAMETERS?\t|arn:aws[\w-]*:secretsmanager:|\| +Get(?:Parameter|SecretValue))/m,
    'This is a table of AWS. Export it with --output json.',
  ],
  [/^Name: .*\s+Namespace: /m, "This is a description of kubectl. Export the object with 'kubectl get -o json'."],
  [
    /^"?(?:key|name)"?[,;\t]"?value\b/im,
    "This is CSV. Export JSON instead, or convert it with 'yq -p csv -o json | jq from_entries'.",
  ],
  [/^\[[\w. "-]+\]$/m, (say) => `For TOML or INI, convert the file with 'yq -o json FILE', and ${say('addFlatten')}.`],
  [/^\s*<[?\w]/, (say) => `For XML, convert the file with 'yq -p xml -o json FILE', and ${say('addFlatten')}.`],
];

/** Returns how to convert a file that could not be read, or null if its form is unknown. */
export function conversionAdvice(file: string): Wording | null {
  const start = file.slice(0, searchedCharactersMax);
  return conversions.find(([sign]) => sign.test(start))?.[1] ?? null;
}
