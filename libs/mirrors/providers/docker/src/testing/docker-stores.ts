import { randomUUID } from 'node:crypto';

import type { MirrorLayout } from '@env-cli/mirroring';
import type { PlainVariable } from '@env-cli/outbox';
import { externalChange, type StoreUnderTest } from '@env-cli/provider-common/testing';

import { jsonTypes, jsonVariables, seededValues, splitMarks } from '../../../../../../test/support/adoption-rules.ts';
import { type DockerEngine, testImage } from '../../../../../../test/support/docker-engine.ts';
import { openDockerTarget } from '../docker-provider.ts';
import { dockerDefinition, dockerTargetOf } from '../docker-target.ts';
import { compareAge, groupedByKey, keyOf, type RawObject, type SwarmObject, swarmObjectOf, variableIn } from '../swarm-object.ts';

/** The values of secrets by their IDs. They cannot change, and only a task can read them. */
const secretValues = new Map<string, string>();

/** Objects below their own prefix in a Swarm. */
export interface DockerUnderTest extends StoreUnderTest {
  readonly prefix: string;
  /** All objects below the prefix, oldest first. */
  objects(): Promise<readonly SwarmObject[]>;
}

/** Returns the target of a mirror to the Swarm of an engine. Another program uses it as the command line of Docker does. */
export function dockerUnderTest(
  engine: DockerEngine,
  kind: 'secret' | 'config',
  layout: MirrorLayout,
  options: Readonly<Record<string, string>> = {},
): DockerUnderTest {
  const values = { prefix: `t${randomUUID().slice(0, 8)}`, configs: kind === 'config' ? 'on' : 'off', ...options };
  const definition = dockerDefinition(layout, values);
  const { names, prefix } = dockerTargetOf(definition);
  const env = { DOCKER_HOST: `unix://${engine.socketPath}` };
  const objects = async () => {
    const all = (await engine.call<readonly RawObject[]>('GET', `/${kind}s`)) ?? [];
    return all
      .map(swarmObjectOf)
      .filter(({ name }) => name.startsWith(prefix))
      .toSorted(compareAge);
  };
  const contents = async (environments: readonly string[]) => {
    const current = new Map((await objects()).map((object) => [keyOf(object), object]));
    const valuesOf = await readValues(engine, [...current.values()]);
    const found: Record<string, Record<string, string>> = {};
    for (const environment of environments) {
      const start = names.key(environment, '');
      for (const [key, object] of current) {
        if (layout === 'blob' ? key !== start : !key.startsWith(start)) continue;
        const value = valuesOf.get(object.id)!;
        const name = variableIn(object) ?? key.slice(start.length).toUpperCase();
        found[environment] = { ...found[environment], ...(layout === 'blob' ? jsonVariables(value) : { [name]: value }) };
      }
    }
    return Object.fromEntries(Object.entries(found).filter(([, variables]) => Object.keys(variables).length > 0));
  };
  const objectsOf = async (environment: string) =>
    (await objects()).filter(({ name }) => name.startsWith(names.key(environment, '')));
  return {
    definition,
    definitionWith: (others, otherLayout) => dockerDefinition(otherLayout, { ...values, ...others }),
    acceptsEmptyValues: false,
    hasObjectPerValue: true,
    hidesValues: kind === 'secret',
    foldingTemplate: '{environment}--{variable:kebab}',
    // The mirror creates the new object, and then deletes the old one.
    writeCallsPerKey: 2,
    prefix,
    objects,
    open: (mirror, context) => {
      const provider = openDockerTarget(mirror, context, env);
      if (kind === 'secret') return provider;
      // The variables of the suites are secrets, and a config accepts none.
      return { ...provider, render: (environment, variables) => provider.render(environment, asPlain(variables)) };
    },
    contents,
    changeExternally: externalChange({
      layout,
      names,
      contents,
      // Another program can only delete an object and create one with the same name and labels.
      put: async (key, value) => {
        const found = (await objects()).findLast((object) => keyOf(object) === key);
        if (found !== undefined) await engine.call('DELETE', `/${kind}s/${found.id}`);
        const body = { Name: found?.name ?? key, Labels: found?.labels ?? {}, Data: Buffer.from(value).toString('base64') };
        await engine.call('POST', `/${kind}s/create`, body);
      },
    }),
    inUse: {
      seed: async (environment, variables) => {
        for (const [key, value] of seededValues(layout, (name) => names.key(environment, name), variables)) {
          // The name looks like one of a mirror.
          const body = { Name: `${key}-r1`, Labels: { team: 'shop' }, Templating: { Name: 'golang' }, Data: btoa(value) };
          await engine.call('POST', `/${kind}s/create`, body);
        }
      },
      inspect: async (environment) => {
        const groups = [...groupedByKey(await objectsOf(environment))].map(([key, all]) => {
          const { id, labels, templating, value } = all.at(-1)!;
          const types = jsonTypes(Buffer.from(value ?? []).toString());
          const properties = { originalId: all[0]!.id, labels: splitMarks(labels).foreign, templating, types };
          return [key, { properties, hasStamp: all.some((each) => splitMarks(each.labels).hasStamp), content: id }] as const;
        });
        return Object.fromEntries(groups);
      },
      manage: async (environment) => {
        for (const { id, version, name, labels } of await objectsOf(environment)) {
          const body = { Name: name, Labels: { ...labels, 'com.docker.stack.namespace': 'shop' } };
          await engine.call('POST', `/${kind}s/${id}/update?version=${version}`, body);
        }
        return { writesValue: false };
      },
      addOddObjects: async (environment) => {
        await engine.call('POST', `/${kind}s/create`, { Name: `${names.key(environment, '')}2FA.Binary`, Data: '/w==' });
      },
    },
    close: async () => {
      for (const { id } of await objects()) await engine.call('DELETE', `/${kind}s/${id}`);
    },
  };
}

function asPlain(variables: readonly PlainVariable[]): readonly PlainVariable[] {
  return variables.map((variable) => ({ ...variable, secret: false }));
}

/** The values of objects by their IDs. */
async function readValues(engine: DockerEngine, objects: readonly SwarmObject[]): Promise<ReadonlyMap<string, string>> {
  const hidden = objects.filter(({ id, value }) => value === null && !secretValues.has(id));
  if (hidden.length > 0) await readSecrets(engine, hidden);
  return new Map(objects.map(({ id, value }) => [id, value === null ? secretValues.get(id)! : Buffer.from(value).toString()]));
}

/** Mounts secrets in a task that prints them. */
async function readSecrets(engine: DockerEngine, secrets: readonly SwarmObject[]): Promise<void> {
  const print = 'cd /run/secrets && for id in *; do echo "$id $(busybox base64 "$id" | busybox tr -d "\\n")"; done; echo end';
  const ContainerSpec = {
    Image: testImage,
    Command: ['/bin/busybox', 'sh', '-c', print],
    TTY: true,
    Secrets: secrets.map(({ id, name }) => ({
      SecretID: id,
      SecretName: name,
      File: { Name: id, UID: '0', GID: '0', Mode: 0o400 },
    })),
  };
  const TaskTemplate = { ContainerSpec, Networks: [{ Target: 'host' }], RestartPolicy: { Condition: 'none' } };
  const created = await engine.call<{ readonly ID: string }>('POST', '/services/create', {
    Name: `reader-${randomUUID()}`,
    TaskTemplate,
  });
  const path = `/services/${created!.ID}`;
  let output = '';
  // The engine reports no event when the log is complete.
  while (!output.endsWith('end\r\n')) {
    output = (await engine.call<string>('GET', `${path}/logs?stdout=true`)) ?? '';
  }
  for (const [, id = '', value = ''] of output.matchAll(/^(\S{25}) (\S*)\r$/gm))
    secretValues.set(id, Buffer.from(value, 'base64').toString());
  await engine.call('DELETE', path);
}
