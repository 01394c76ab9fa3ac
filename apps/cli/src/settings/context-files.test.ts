import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';

import { afterEach, beforeEach, expect, test } from '@jest/globals';

import { replaceContextFiles } from './context-files.ts';
import { readContexts, writeContexts } from './contexts.ts';
import { readSettings, type RegionSettings } from './settings.ts';

let env: { XDG_CONFIG_HOME: string };
let cert: string;
let key: string;

beforeEach(() => {
  env = { XDG_CONFIG_HOME: mkdtempSync(join(tmpdir(), 'env-cli-')) };
  writeContexts(env, { current: 'prod', contexts: { prod: {} } });
  replaceContextFiles(env, 'prod', { cert: 'old', key: 'old' });
  ({ cert, key } = readContexts(env).contexts['prod'] as { cert: string; key: string });
});

afterEach(() => rmSync(env.XDG_CONFIG_HOME, { recursive: true }));

/** The certificate and the key that the next command uses. */
function pairInUse({ tls }: RegionSettings = readSettings({}, env)): string[] {
  return [tls!.certFile!, tls!.keyFile!].map((path) => readFileSync(path, 'utf8'));
}

const replace = (): void => replaceContextFiles(env, 'prod', { cert: 'new', key: 'new' });

test('new files keep the paths of the old ones', () => {
  replace();
  expect(pairInUse()).toEqual(['new', 'new']);
  expect(readdirSync(dirname(cert)).toSorted()).toEqual(['cert.pem', 'key.pem']);
});

/** Interrupts a replacement where it installs `path`, because a file cannot replace a directory. */
function interruptAt(path: string): void {
  rmSync(path);
  mkdirSync(path);
  expect(replace).toThrow(`cannot write ${path}`);
  rmSync(path, { recursive: true });
  writeFileSync(path, 'old');
}

test('the old pair stays if a replacement is interrupted before the key', () => {
  interruptAt(key);
  expect(pairInUse()).toEqual(['old', 'old']);
});

test('the next command completes a replacement that was interrupted between the key and the certificate', () => {
  interruptAt(cert);
  expect(pairInUse()).toEqual(['new', 'new']);
});

test('a command with several regions completes the replacement in each of their contexts', () => {
  interruptAt(cert);
  const contexts = { first: { endpoint: 'first:7100' }, prod: { endpoint: 'prod:7100', cert, key } };
  writeContexts(env, { current: 'first', contexts });
  const { regions } = readSettings({ regionContexts: 'first,prod' }, env);
  expect(pairInUse(regions[1])).toEqual(['new', 'new']);
});

test('a command with another key does not install the certificate without its key', () => {
  interruptAt(key);
  readSettings({ key: join(env.XDG_CONFIG_HOME, 'other.pem') }, env);
  expect(pairInUse()).toEqual(['old', 'old']);
});
