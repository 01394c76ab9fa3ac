import { get as getHttp } from 'node:http';
import { get as getHttps } from 'node:https';

import type { IContainer, IProbe } from 'kubernetes-models/v1';

import type { Sandbox } from './sandbox.ts';

/** Longer than in a manifest, because all pods share one busy machine. */
const probeMsMax = 10_000;

export interface Probed {
  readonly container: IContainer;
  readonly sandbox: Sandbox;
  readonly address: string;
}

/** Runs a probe once. Like a kubelet, it has no client certificate and does not verify the server. */
export async function passes(probe: IProbe | undefined, { container, sandbox, address }: Probed): Promise<boolean> {
  if (probe === undefined) return true;
  if (probe.exec) return (await sandbox.exec(probe.exec.command!).exited) === 0;
  if (!probe.httpGet) throw new Error('the test kubelet supports only probes by httpGet and exec');
  const { scheme, path, port: named } = probe.httpGet;
  const port = container.ports?.find(({ name }) => name === named)?.containerPort ?? named;
  const options = { host: address, port, path, agent: false, rejectUnauthorized: false, signal: AbortSignal.timeout(probeMsMax) };
  return await new Promise((resolve) => {
    const get = scheme === 'HTTPS' ? getHttps : getHttp;
    get(options, (response) => resolve(response.resume().statusCode! < 400)).on('error', () => resolve(false));
  });
}
