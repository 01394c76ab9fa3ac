import { LineError } from '../line-error.ts';
import { assertVariableName } from '../variable-limits.ts';
import type { ExportReader, FoundVariables } from './found-variables.ts';
import { namesOf, selectedParts } from './selection.ts';
import { fieldOf, fieldsAt, hasFields, isNull, textOf, type Tree } from './tree.ts';

const resolveAdvice = "Run 'docker compose config | env-cli import - ENVIRONMENT --select SERVICE'";

/** Fields that take variables from elsewhere. */
const indirectFields = ['env_file', 'extends'];

/** The top level of a Compose file. A file with other fields has settings that this reader would lose. */
const topFieldPattern = /^(?:version|name|include|services|networks|volumes|secrets|configs|models|x-.*)$/;

/** The `environment` of one service. Other programs also have settings with the name `services`, so `nested` alone turns this reader off. */
export const readCompose: ExportReader = (root, found, { nested, select }) => {
  if (root.kind !== 'object') return false;
  // A block that was copied from a service.
  if (root.fields.size === 1 && hasFields(root, 'environment') && (nested ?? select) === undefined) {
    addService(root, found);
    return true;
  }
  if (select === undefined && ![...root.fields.keys()].every((name) => topFieldPattern.test(name))) return false;
  const services = fieldOf(root, 'services');
  if (services?.kind !== 'object' || (nested !== undefined && select === undefined)) return false;
  const candidates = [...services.fields].filter(([, each]) =>
    ['environment', ...indirectFields].some((name) => hasFields(each, name)),
  );
  if (candidates.length === 0) return false;
  const selected = selectedParts(candidates, select);
  if (selected.length > 1)
    throw new LineError(
      services.line,
      (say) => `several services have variables. ${say('addSelect')} one of them: ${namesOf(selected)}`,
    );
  addService(selected[0]![1], found);
  return true;
};

function addService(service: Tree, found: FoundVariables): void {
  for (const name of indirectFields) {
    const field = fieldOf(service, name);
    if (field !== undefined) throw new LineError(field.line, `the service also gets variables through ${name}. ${resolveAdvice}`);
  }
  for (const { name, value, line } of entriesOf(service)) {
    assertVariableName(name, line, 'the start of the entry');
    if (value === null) found.skip(name, line, 'Compose takes its value from the shell.');
    else if (/\$[{A-Za-z_]/.test(value.replaceAll('$$', ' ')))
      throw new LineError(line, `${name} refers to a variable of the shell or of .env. ${resolveAdvice}`);
    else found.add({ name, value: value.replaceAll('$$', '$'), line }, false);
  }
}

interface Entry {
  readonly name: string;
  readonly value: string | null;
  readonly line: number;
}

function entriesOf(service: Tree): readonly Entry[] {
  const environment = fieldOf(service, 'environment');
  if (environment?.kind !== 'list')
    return [...fieldsAt(service, 'environment')].map(([name, tree]) => ({
      name,
      value: isNull(tree) ? null : textOf(name, tree),
      line: tree.line,
    }));
  return environment.items.map((item) => {
    const text = textOf('the entry', item, '. Write "NAME=value" in quotes');
    const name = text.split('=', 1)[0]!;
    return { name, value: name === text ? null : text.slice(name.length + 1), line: item.line };
  });
}
