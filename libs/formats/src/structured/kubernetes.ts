import { LineError } from '../line-error.ts';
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
  for (const [name, object] of selectedParts(objects, select)) {
    if (hasVariables(object)) addObject(object, found);
    else
      found.warnings.push({ name, line: object.line, problem: 'not imported, because it is neither a Secret nor a ConfigMap.' });
  }
  return true;
}

function objectsOf(document: Tree): readonly Tree[] {
  const items = fieldOf(document, 'items');
  return items?.kind === 'list' ? items.items : [document];
}

function hasVariables(object: Tree): boolean {
  return textAt(object, 'apiVersion') === 'v1' && ['Secret', 'ConfigMap'].includes(textAt(object, 'kind') ?? '');
}

function addObject(object: Tree, found: FoundVariables): void {
  const isSecret = textAt(object, 'kind') === 'Secret';
  const strings = fieldsAt(object, isSecret ? 'stringData' : 'data');
  for (const [name, value] of fieldsAt(object, isSecret ? 'data' : 'binaryData')) {
    // In a Secret, stringData overrides data.
    if (!isSecret || !strings.has(name)) found.addBase64(name, value, isSecret);
  }
  for (const [name, value] of strings) found.addText(name, value, isSecret);
}
