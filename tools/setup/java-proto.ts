/** Writes the copy of the API for the JVM (docs/decisions/0155-copy-for-java.md). */
import { globSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';

export const copyFolder = 'sdk/java/proto';

/** The new name of each field whose accessors clash in Java. It applies to all messages, so that a field has one name in Java. */
const renames: Readonly<Record<string, string>> = { value_bytes: 'value_size' };

const camelCaseOf = (name: string): string => name.replace(/_(.)/g, (_match, letter: string) => letter.toUpperCase());

function copyOf(path: string): string {
  const outerClass = camelCaseOf(`_${basename(path, '.proto')}_proto`);
  const options = [
    'option java_multiple_files = true;',
    `option java_outer_classname = "${outerClass}";`,
    'option java_package = "envcli.v1";',
  ];
  let text = readFileSync(join('proto', path), 'utf8').replace(/^option go_package = .*$/m, options.join('\n'));
  // This also removes the comment after the field, which refers to the copy.
  for (const [name, renamed] of Object.entries(renames))
    text = text.replace(
      new RegExp(`^( +[^/\\n]+) ${name} = (\\d+);.*$`, 'gm'),
      `$1 ${renamed} = $2 [json_name = "${camelCaseOf(name)}"];`,
    );
  return `// Generated for the JVM by \`npm run generate\` from proto/${path}. Do not edit.\n\n${text}`;
}

/** The files of the copy by their paths in {@link copyFolder}. It omits google/rpc, which proto-google-common-protos contains. */
export function javaProtoFiles(): Record<string, string> {
  const paths = globSync('envcli/**/*.proto', { cwd: 'proto' }).map((path) => path.replaceAll('\\', '/'));
  return Object.fromEntries(paths.map((path) => [path, copyOf(path)]));
}

if (import.meta.main) {
  const files = javaProtoFiles();
  rmSync(copyFolder, { recursive: true, force: true });
  for (const [path, text] of Object.entries(files)) {
    mkdirSync(dirname(join(copyFolder, path)), { recursive: true });
    writeFileSync(join(copyFolder, path), text);
  }
}
