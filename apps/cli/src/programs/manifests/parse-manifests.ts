import { LineError } from '@env-cli/formats';
import { yamlDocumentsOf, yamlLimits } from '@env-cli/formats/yaml';

import { Field } from '../../manifest-format/field.ts';
import { apiVersion, type Manifest, refusedAt } from '../../manifest-format/manifest.ts';
import { environmentManifestOf } from './environment-manifest.ts';
import { mirrorManifestOf } from './mirror-manifest.ts';
import { schemaManifestOf } from './schema-manifest.ts';

/** `cat` of files from Windows leaves their byte order marks at the starts of lines. */
const innerByteOrderMark = /(?<=[\r\n])\uFEFF/g;

/** Reads the documents of a YAML or JSON file. Skips the objects of other programs, such as a Deployment. */
export function parseManifests(file: string, text: string): readonly Manifest[] {
  try {
    const manifests: (readonly Manifest[])[] = [];
    for (const { document, origin } of yamlDocumentsOf(text.replaceAll(innerByteOrderMark, ''), yamlLimits.manifests)) {
      const { contents } = document;
      const object = new Field(contents, '', { file, line: origin.lineAt(contents?.range[0] ?? 0) }, origin);
      // `sops -d` prints {} for a document that has only comments.
      if (!object.isBlank && !object.isEmptyMapping) manifests.push(manifestsOf(object));
    }
    return manifests.flat();
  } catch (error) {
    throw error instanceof LineError ? refusedAt({ file, line: error.line }, error.message) : error;
  }
}

function manifestsOf(object: Field): readonly Manifest[] {
  if (isForeign(object)) return [];
  const sops = object.optional('sops');
  if (sops !== undefined) throw refusedAt(sops.source, "the file is encrypted by SOPS. Run 'sops -d FILE | env-cli apply -f -'");
  const kind = object.required('kind').oneOf('Environment', 'Mirror', 'Schema', 'Store', 'List');
  if (kind === 'List') return object.required('items').items().flatMap(manifestsOf);
  object.only('apiVersion', 'kind', 'metadata', 'spec', 'status').required('apiVersion').oneOf(apiVersion);
  if (kind === 'Store') return [];
  if (kind === 'Schema') return [schemaManifestOf(object)];
  return [kind === 'Mirror' ? mirrorManifestOf(object) : environmentManifestOf(object)];
}

/** Both fields must be foreign. An object that was skipped because of a typing error would be pruned. */
function isForeign(object: Field): boolean {
  const version = object.optional('apiVersion')?.string();
  const kind = object.optional('kind')?.string();
  if (version === undefined || kind === undefined) return false;
  // Other programs have a kind Schema too, and schemas are never pruned.
  if (kind === 'Schema' && /^env.?cli/i.test(version)) return false;
  return !/^(?:env-cli\.io|ENC\[)/i.test(version) && !/^(?:Environment|Mirror|List)$/i.test(kind);
}
