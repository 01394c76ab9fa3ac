import { constants } from 'node:fs';

import {
  isOwn,
  type MirrorDefinition,
  type ObservedKey,
  type ObservedTarget,
  type Stamp,
  type Step,
  type StepResult,
  type VariableRefusal,
} from '@env-cli/mirroring';
import {
  type CloudProvider,
  type ImportedVariable,
  isProbeEnvironment,
  type ObjectsRequest,
  type PartiallyRendered,
  type PlainVariable,
  type ProviderContext,
  type ReadCalls,
  type RenderedKey,
  type StoredObject,
  TargetError,
  type TargetLimits,
  type WriteCalls,
} from '@env-cli/outbox';
import { encodeUtf8 } from '@env-cli/support';
import { changedMeanwhile } from '@env-cli/provider-common';

import { codeOf, type Disk, nodeDisk } from './disk.ts';
import { type FileVariable, utf8StringOf } from './dotenv.ts';
import { targetErrorOf } from './failure.ts';
import { wasCreated } from './file-origin.ts';
import { fileTargetOf } from './file-target.ts';
import { FileWriter } from './file-writer.ts';
import { type FileFormat, fileFormats } from './format.ts';
import { Manifest } from './manifest.ts';
import { nameProblem } from './names.ts';
import { Tree } from './tree.ts';

const limits: TargetLimits = {
  // A slow disk under load needs some tenths of a second for a sync, and a call makes several of them.
  callMsMax: 3_000,
  callsPerSecond: 5_000,
  callsBurst: 1_000,
  // Node.js has four threads for files. More deliveries would only hold values in memory.
  deliveriesMax: 16,
  perMember: true,
};

/** Maximum size of a mirrored file in bytes. An environment has at most 2 MiB, and JSON needs at most six bytes for one. */
const fileBytesMax = 16 * 1024 * 1024;

/** Maximum number of files and folders in a list. */
const filesMax = 20_000;

const extensionPattern = /\.(?:env|env-file|json)$/;

const exposure =
  'the environment has a secret, and all users can read the adopted file: give its readers access by its owner or group, run chmod o-r on it, and retry';

/** Stands for the hash of a path that cannot be a mirrored file. No real hash is equal to it. */
const noValue = 'no-file-of-ours';

/**
 * The reason why a mirror must not write to a folder of this machine; null if it can. The path is absolute and contains no
 * symbolic links.
 */
export type FolderProblem = (path: string) => string | null;

/**
 * Opens the folder of a mirror. Throws {@link TargetError} (`refused`) if the definition is not valid. `problemOf` is called
 * before each call, because a link in the path can change.
 */
export function openFileTarget(
  definition: Pick<MirrorDefinition, 'options' | 'layout'>,
  context: ProviderContext,
  problemOf: FolderProblem,
): CloudProvider {
  return fileProviderOn(nodeDisk, definition, context, problemOf);
}

/** As {@link openFileTarget}, with another file system. */
export function fileProviderOn(
  disk: Disk,
  definition: Pick<MirrorDefinition, 'options' | 'layout'>,
  context: ProviderContext,
  problemOf: FolderProblem = () => null,
): CloudProvider {
  const { directory, format } = fileTargetOf(definition);
  return new FileProvider(directory, fileFormats[format], disk, context, problemOf);
}

/** The reason why this member cannot write to the folder of a definition; null if it can, or if that is unknown. */
export async function problemOfFileTarget(
  definition: Pick<MirrorDefinition, 'options' | 'layout'>,
  problemOf: FolderProblem,
): Promise<string | null> {
  try {
    return problemOf(await nodeDisk.realPath(fileTargetOf(definition).directory));
  } catch (error) {
    // The member that will write can have permissions that this one does not have.
    if (codeOf(error) !== '') return null;
    throw error;
  }
}

/** A folder with one file per environment. */
class FileProvider implements CloudProvider {
  readonly limits = limits;
  readonly #format: FileFormat;
  readonly #disk: Disk;
  readonly #context: ProviderContext;
  readonly #tree: Tree;
  readonly #manifest: Manifest;
  readonly #directory: string;
  readonly #problemOf: FolderProblem;
  readonly #writer: FileWriter;

  constructor(directory: string, format: FileFormat, disk: Disk, context: ProviderContext, problemOf: FolderProblem) {
    this.#directory = directory;
    this.#problemOf = problemOf;
    this.#format = format;
    this.#disk = disk;
    this.#context = context;
    this.#tree = new Tree(directory, disk);
    this.#manifest = new Manifest(this.#tree, disk);
    this.#writer = new FileWriter(disk, this.#tree, this.#manifest);
  }

  render(environment: string, variables: readonly PlainVariable[]): readonly RenderedKey[] {
    const key = `${environment}${this.#format.extension}`;
    const strings = variables
      .map(({ name, value }) => ({ name, value: utf8StringOf(value) }))
      .toSorted((a, b) => (a.name < b.name ? -1 : 1));
    const names = strings.map(({ name }) => name);
    const problem = nameProblem(environment, this.#format.extension);
    if (problem !== null) return [{ key, variables: names, content: { kind: 'refused', reason: problem, refusals: [] } }];
    const refusals = strings.flatMap(({ name, value }) => {
      const reason = value === null ? 'the value is not valid UTF-8' : this.#format.problem({ name, value });
      return reason === null ? [] : [{ variable: name, reason }];
    });
    if (refusals.length > 0) {
      const reason = 'the file is unchanged, because it cannot contain a variable';
      const refused = new Set(refusals.map(({ variable }) => variable));
      const others = strings.flatMap(({ name, value }) => (value === null || refused.has(name) ? [] : [{ name, value }]));
      const renderPartially = (calls: ReadCalls) => this.#renderPartially(environment, key, { others, refusals }, calls);
      return [{ key, variables: names, content: { kind: 'refused', reason, refusals, renderPartially } }];
    }
    const writable = strings.map(({ name, value }) => ({ name, value: value ?? '' }));
    return [{ key, variables: names, content: { kind: 'value', bytes: this.#format.bytes(environment, writable) } }];
  }

  read(environment: string, keys: readonly string[], calls: ReadCalls): Promise<ObservedTarget> {
    return calls.read(async () => {
      // If the format of the mirror has changed, files of the other format also have stamps.
      const ours = Object.values(fileFormats).map(({ extension }) => `${environment}${extension}`);
      const observed: ObservedKey[] = [];
      for (const file of new Set([...keys, ...ours])) {
        const key = await this.#withTargetErrors(`reading ${this.#tree.pathOf(file)}`, () => this.#observe(file));
        if (key !== null && (keys.includes(file) || key.stamps.length > 0)) observed.push(key);
      }
      return { keys: observed };
    });
  }

  /** Renders the file without the refused variables, and keeps their old values. */
  async #renderPartially(
    environment: string,
    file: string,
    { others, refusals }: { readonly others: readonly FileVariable[]; readonly refusals: readonly VariableRefusal[] },
    calls: ReadCalls,
  ): Promise<PartiallyRendered> {
    const doing = `reading ${this.#tree.pathOf(file)}`;
    const before = await calls.read(() => this.#withTargetErrors(doing, () => this.#ownValues(environment, file)));
    const previous = refusals.flatMap(({ variable: name }) => {
      const value = before.get(name);
      return value === undefined ? [] : [{ name, value }];
    });
    const variables = [...others, ...previous].toSorted((a, b) => (a.name < b.name ? -1 : 1));
    const missing = refusals.map(({ variable }) => variable);
    return {
      bytes: this.#format.bytes(environment, variables, missing),
      reason: 'the file is up to date except for variables that it cannot contain',
      refusals: refusals.map(({ variable, reason }) => ({
        variable,
        reason: `${reason}; the file ${before.has(variable) ? 'keeps the old value' : 'does not contain the variable'}`,
      })),
    };
  }

  /** The variables in a file that this mirror wrote. Empty if another program changed the file. */
  async #ownValues(environment: string, file: string): Promise<ReadonlyMap<string, string>> {
    const entry = await this.#manifest.read(file);
    const found = (await this.#tree.reaches(file)) ? await this.#disk.read(this.#tree.pathOf(file), fileBytesMax) : null;
    const none = new Map<string, string>();
    if (entry === null || found === null || found.bytes === null) return none;
    const hash = this.#hashOf(file, found.bytes, entry.stamps);
    const { clusterId, mirror } = this.#context.owner;
    const isOurs = entry.stamps.some(
      (stamp) =>
        stamp.clusterId === clusterId && stamp.mirror === mirror && stamp.environment === environment && stamp.valueHash === hash,
    );
    const text = isOurs ? utf8StringOf(found.bytes) : null;
    const values = text === null ? null : this.#format.read(text);
    return values === null ? none : new Map(Object.entries(values));
  }

  async apply(steps: readonly Step[], calls: WriteCalls): Promise<readonly StepResult[]> {
    const results: StepResult[] = [];
    for (const step of steps) {
      try {
        const doing = `${step.kind === 'delete' ? 'removing' : 'writing'} ${this.#tree.pathOf(step.key)}`;
        const version = await calls.write((signal) => this.#withTargetErrors(doing, () => this.#writer.execute(step, signal)));
        results.push({ key: step.key, failure: null, version });
      } catch (error) {
        if (!(error instanceof TargetError)) throw error;
        results.push({ key: step.key, failure: error.failure, version: '' });
      }
    }
    return results;
  }

  wasCreated(found: ObservedKey, sinceMs: number, calls: ReadCalls): Promise<boolean> {
    const doing = `reading ${this.#tree.pathOf(found.key)}`;
    return calls.read(() => this.#withTargetErrors(doing, () => wasCreated(this.#disk, this.#tree, found, sinceMs)));
  }

  imported(
    key: string,
    found: ObservedKey,
    _variables: readonly string[],
    calls: ReadCalls,
  ): Promise<readonly ImportedVariable[] | null> {
    return calls.read(() =>
      this.#withTargetErrors(`reading ${this.#tree.pathOf(key)}`, async () => {
        const file = await this.#disk.read(this.#tree.pathOf(key), fileBytesMax);
        if ((file?.status.version ?? '') !== found.version) throw changedMeanwhile(key);
        const text = file?.bytes == null ? null : utf8StringOf(file.bytes);
        const variables = text === null ? null : this.#format.read(text);
        return variables === null ? null : Object.entries(variables).map(([name, value]) => ({ name, value: encodeUtf8(value) }));
      }),
    );
  }

  async countOwned(calls: ReadCalls): Promise<number> {
    // Entries of other mirrors count too. They come from deleted mirrors, because the cluster refuses two mirrors with the same
    // folder.
    return (await calls.read(() => this.#withTargetErrors('reading the manifest', () => this.#stampedFiles()))).length;
  }

  async *ownedEnvironments(calls: ReadCalls): AsyncGenerator<string> {
    const files = await calls.read(() =>
      this.#withTargetErrors('reading the manifest', async () => {
        // Temporary files after a crash can contain values. This method is the only one that also runs without changes.
        await this.#manifest.removeTemporaries();
        return this.#stampedFiles();
      }),
    );
    yield* new Set(files.filter((file) => extensionPattern.test(file)).map((file) => file.replace(extensionPattern, '')));
  }

  /** The files in the manifest, without the probes of other owners. */
  async #stampedFiles(): Promise<string[]> {
    const files: string[] = [];
    for (const file of await this.#manifest.files()) {
      if (isProbeEnvironment(file.replace(extensionPattern, ''))) {
        const stamp = (await this.#manifest.read(file))?.stamps.at(-1);
        if (stamp === undefined || !isOwn(stamp, this.#context.owner)) continue;
      }
      files.push(file);
    }
    return files;
  }

  /**
   * Lists the files with environments. Only files that a mirror wrote are read. Otherwise every client of the cluster could read
   * the files of this machine.
   */
  async *objects({ environment, withValues }: ObjectsRequest, calls: ReadCalls): AsyncGenerator<StoredObject> {
    const files = await calls.read(() => this.#withTargetErrors(`listing ${this.#directory}`, () => this.#allFiles()));
    for (const { file, modifiedMs } of files) {
      const name = file.replace(extensionPattern, '');
      if (environment !== null && name !== environment) continue;
      const stampsOfFile = () => this.#withTargetErrors('reading the manifest', () => this.#manifest.read(file));
      const variables = withValues
        ? await calls.read(() => this.#withTargetErrors(`reading ${this.#tree.pathOf(file)}`, () => this.#writtenValues(file)))
        : null;
      yield {
        key: file,
        environment: name,
        changedMs: modifiedMs,
        secret: true,
        variables,
        stamps: async () => (await calls.read(stampsOfFile))?.stamps ?? [],
      };
    }
  }

  async #allFiles(): Promise<{ readonly file: string; readonly modifiedMs: number }[]> {
    if (!(await this.#tree.hasManifest())) {
      throw new TargetError('refused', `no mirror has written to ${this.#directory}: use env-cli import for other files`);
    }
    const found: { readonly file: string; readonly modifiedMs: number }[] = [];
    const folders = [''];
    for (const folder of folders) {
      for (const name of await this.#disk.list(this.#tree.pathOf(folder))) {
        if (name.startsWith('.')) continue;
        const file = folder === '' ? name : `${folder}/${name}`;
        const status = await this.#disk.stat(this.#tree.pathOf(file));
        if (status?.kind === 'folder') folders.push(file);
        else if (status?.kind === 'file' && file.endsWith(this.#format.extension)) {
          found.push({ file, modifiedMs: status.modifiedMs });
        }
        if (folders.length + found.length > filesMax)
          throw new TargetError('refused', `${this.#directory} has more than ${filesMax} files and folders`);
      }
    }
    return found;
  }

  /** The variables of a file that a mirror wrote, even if another program changed it later. Null: the file has another format. */
  async #writtenValues(file: string): Promise<readonly ImportedVariable[] | null> {
    const entry = await this.#manifest.read(file);
    if (entry?.landed !== true) {
      throw new TargetError('refused', `no mirror wrote ${file}: import it with env-cli import on the machine that has it`);
    }
    const found = (await this.#tree.reaches(file)) ? await this.#disk.read(this.#tree.pathOf(file), fileBytesMax) : null;
    const text = found?.bytes == null ? null : utf8StringOf(found.bytes);
    const values = text === null ? null : this.#format.read(text);
    return values === null ? null : Object.entries(values).map(([name, value]) => ({ name, value: encodeUtf8(value) }));
  }

  async close(): Promise<void> {
    this.#manifest.close();
  }

  async #withTargetErrors<T>(doing: string, call: () => Promise<T>): Promise<T> {
    try {
      const problem = this.#problemOf(await this.#disk.realPath(this.#directory));
      if (problem !== null) throw new TargetError('refused', problem);
      return await call();
    } catch (error) {
      throw targetErrorOf(error, doing);
    }
  }

  async #observe(file: string): Promise<ObservedKey | null> {
    const entry = await this.#manifest.read(file);
    const found = (await this.#tree.reaches(file)) ? await this.#disk.read(this.#tree.pathOf(file), fileBytesMax) : null;
    // On Windows, the mode does not say who can read a file.
    const isPublic = found !== null && process.platform !== 'win32' && (found.status.access.mode & constants.S_IROTH) !== 0;
    const head = {
      key: file,
      landed: entry?.landed ?? false,
      version: found?.status.version ?? '',
      ...(isPublic && { exposure }),
    };
    const stamps = entry?.stamps ?? [];
    if (found === null) return entry === null ? null : { ...head, stamps, valueHash: null };
    // A link or a folder has no value. The program that put it there owns it.
    if (found.status.kind !== 'file') return { ...head, stamps: [], valueHash: noValue };
    if (found.bytes === null) return { ...head, stamps, valueHash: noValue };
    return { ...head, stamps, valueHash: this.#hashOf(file, found.bytes, stamps), ...this.#formOf(found.bytes) };
  }

  /** Only JSON has one meaning for all readers. In the other formats, a write could drop an `export` or end the expansion of a `$`. */
  #formOf(bytes: Uint8Array): Pick<ObservedKey, 'form'> {
    const values = this.#format === fileFormats.json ? this.#format.read(utf8StringOf(bytes) ?? '') : null;
    if (values === null) return {};
    const variables = Object.keys(values)
      .toSorted()
      .map((name) => ({ name, value: values[name]! }));
    return { form: { variablesHash: this.#context.hash(this.#format.bytes('', variables)) } };
  }

  /**
   * The hash for the comparison of a file. Earlier versions wrote another format. If no stamp matches the bytes, the hash of the
   * current format for the same variables is used. Otherwise the file would count as changed by another program.
   */
  #hashOf(file: string, bytes: Uint8Array, stamps: readonly Stamp[]): string {
    const hash = this.#context.hash(bytes);
    if (stamps.some(({ valueHash }) => valueHash === hash)) return hash;
    // After a change of the mirror's format, the folder also contains files of the old format.
    const format = Object.values(fileFormats).find(({ extension }) => file.endsWith(extension)) ?? this.#format;
    return this.#context.hash(format.renewed(bytes));
  }
}
