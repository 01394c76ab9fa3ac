import { type FoundWarning, warning } from '../file-warnings.ts';
import { LineError } from '../line-error.ts';
import type { Say, Wording } from '../option-words.ts';
import type { FoundVariables, StructureOptions } from './found-variables.ts';
import { type Named, selectedParts } from './selection.ts';
import { fieldOf, fieldsAt, hasFields, textAt, type Tree } from './tree.ts';

/** Reads the Secrets and ConfigMaps of all documents together. Returns false unless all documents are objects of Kubernetes. */
export function readKubernetes(documents: readonly Tree[], found: FoundVariables, { select }: StructureOptions): boolean {
  if (!documents.every((document) => hasFields(document, 'apiVersion', 'kind'))) return false;
  const objects = documents
    .flatMap(objectsOf)
    .map((object): Named => [textAt(fieldOf(object, 'metadata'), 'name') ?? '', object]);
  if (!objects.some(([, object]) => hasVariables(object))) {
    const isOwn = objects.some(([, object]) => textAt(object, 'apiVersion')?.startsWith('env-cli.io/'));
    const command = isOwn ? 'env-cli apply -f FILE' : 'kubectl get secret NAME -o json | env-cli import - ENVIRONMENT';
    throw new LineError(documents[0]!.line, `the manifests contain no Secret and no ConfigMap. Run '${command}'`);
  }
  const namespace = select?.includes('/') ? select.slice(0, select.indexOf('/')) : undefined;
  const candidates = namespace === undefined ? objects : objectsIn(namespace, objects);
  const selectedName = namespace === undefined ? select : select!.slice(namespace.length + 1) || undefined;
  const selected = selectedParts(candidates, selectedName);
  const namespaces = namespacesOf(selected.filter(([, object]) => hasVariables(object)));
  const choice = namespaces.map((each) => `${each}/${select ?? ''}`).join(', ');
  const mixture =
    namespaces.length > 1
      ? (say: Say): string => `the objects are in several namespaces. ${say('addSelect')} one of them: ${choice}`
      : null;
  for (const [name, object] of selected) {
    const program = selectedName === undefined ? creatorOf(name, object) : null;
    const problem = (say: Say): string =>
      `the object ${name} is only for ${program}. ${say('addSelect')} the name of another object, or with ${namespaceOf(object) ?? 'NAMESPACE'}/ for all others`;
    if (!hasVariables(object) || (program !== null && namespace !== undefined)) {
      const reason = program === null ? 'it is neither a Secret nor a ConfigMap' : `it is only for ${program}`;
      found.warnings.push({ name, line: object.line, problem: `not imported, because ${reason}.` });
      continue;
    }
    const doubts = [mixture, program === null ? null : problem].filter((doubt) => doubt !== null);
    try {
      for (const variable of addObject(object, found))
        found.warnings.push(
          ...doubts.map((doubt) =>
            warning(variable, (say) => `${doubt(say)}. Remove surplus variables that are already stored.`),
          ),
        );
    } catch (error) {
      const [cause] = doubts;
      if (!(error instanceof LineError) || cause === undefined) throw error;
      throw new LineError(error.line, (say) => `${error.messageIn(say)}; ${cause(say)}`);
    }
  }
  return true;
}

function namespaceOf(object: Tree): string | undefined {
  return textAt(fieldOf(object, 'metadata'), 'namespace');
}

function namespacesOf(objects: readonly Named[]): readonly string[] {
  return [...new Set(objects.flatMap(([, object]) => namespaceOf(object) ?? []))];
}

/** An object without a namespace gets the one in which it is applied. */
function objectsIn(namespace: string, objects: readonly Named[]): readonly Named[] {
  const known = namespacesOf(objects);
  if (known.includes(namespace)) return objects.filter(([, object]) => (namespaceOf(object) ?? namespace) === namespace);
  const problem: Wording = (say) =>
    known.length === 0
      ? `the objects have no namespace, so ${say('select')} must be a name`
      : `${say('select')} must start with one of these namespaces: ${known.join('/, ')}/`;
  throw new LineError(objects[0]![1].line, problem);
}

/** The program whose own state an object is, or null. `kubectl get secrets` lists such objects too. */
function creatorOf(name: string, object: Tree): string | null {
  const type = textAt(object, 'type') ?? '';
  if (type.startsWith('helm.sh/')) return 'Helm';
  return name === 'kube-root-ca.crt' || /^kubernetes\.io\/(?:service-account-token|docker)/.test(type) ? 'Kubernetes' : null;
}

function objectsOf(document: Tree): readonly Tree[] {
  const items = fieldOf(document, 'items');
  return items?.kind === 'list' ? items.items : [document];
}

function hasVariables(object: Tree): boolean {
  return textAt(object, 'apiVersion') === 'v1' && ['Secret', 'ConfigMap'].includes(textAt(object, 'kind') ?? '');
}

/** Returns the names and lines of the added variables. */
function addObject(object: Tree, found: FoundVariables): readonly Pick<FoundWarning, 'name' | 'line'>[] {
  const isSecret = textAt(object, 'kind') === 'Secret';
  const strings = fieldsAt(object, isSecret ? 'stringData' : 'data');
  const encoded = fieldsAt(object, isSecret ? 'data' : 'binaryData');
  for (const [name, value] of encoded) {
    // In a Secret, stringData overrides data.
    if (!isSecret || !strings.has(name)) found.addBase64(name, value, isSecret);
  }
  for (const [name, value] of strings) found.addText(name, value, isSecret);
  return [...new Map([...encoded, ...strings])].map(([name, { line }]) => ({ name, line }));
}
