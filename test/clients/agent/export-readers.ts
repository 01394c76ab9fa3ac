import { execFileSync, spawnSync } from 'node:child_process';
import { globSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseEnv } from 'node:util';

import { pathOf, python } from '../grpc/tools.ts';
import { npmPackage } from '../../support/npm-packages.ts';

export type Variables = Readonly<Record<string, string | null | undefined>>;

/** A real program that reads files. */
export interface Reader {
  /** Why it cannot run on this machine, or null. */
  readonly missing: string | null;
  /** Returns the variables of each file. A file that the program rejects has none. */
  readonly read: (paths: readonly string[], names: readonly string[]) => readonly Variables[];
}

const outputBytesMax = 64 * 1024 * 1024;

function run(file: string, args: readonly string[]): string {
  return execFileSync(file, args, { encoding: 'utf8', stdio: 'pipe', maxBuffer: outputBytesMax });
}

const missingProgram = (name: string): string | null =>
  spawnSync(name, ['--version']).error === undefined ? null : `${name} is not installed`;

/** `parseEnv` is the parser of `node --env-file`. */
export const node: Reader = { missing: null, read: (paths) => paths.map((path) => parseEnv(readFileSync(path, 'utf8'))) };

export const npmDotenv: Reader = {
  missing: missingProgram('npm'),
  read: (paths) => {
    const modules = npmPackage('dotenv@18.0.10');
    const { parse } = createRequire(modules)('dotenv') as { parse: (text: Buffer) => Variables };
    return paths.map((path) => parse(readFileSync(path)));
  },
};

/** A framework reads the file `.env` of a folder, and changes the variables of its process. `load` is an expression. */
function framework(requirement: string, load: string): Reader {
  const script = `
const installed = require('node:module').createRequire(process.argv[1]);
const results = process.argv.slice(2).map((file) => {
  const folder = fs.mkdtempSync(file);
  fs.copyFileSync(file, folder + '/.env');
  return { ...${load} };
});
console.log(JSON.stringify(results));`;
  return {
    missing: missingProgram('npm'),
    read: (paths) => JSON.parse(run(process.execPath, ['-e', script, npmPackage(requirement), ...paths])) as Variables[],
  };
}

export const nextJs = framework(
  '@next/env@16.0.0',
  "installed('@next/env').loadEnvConfig(folder, false, console, true).parsedEnv",
);
export const vite = framework('vite@6.3.5', "installed('vite').loadEnv('production', folder, ['A', 'Y', 'Z'])");

export const pythonDotenv: Reader = {
  missing: missingProgram('python3'),
  read: (paths) => {
    const program = pathOf(python('python-dotenv', ['python-dotenv==1.2.4']))!;
    const script = 'import dotenv, json, sys; print(json.dumps([dotenv.dotenv_values(path) for path in sys.argv[1:]]))';
    return JSON.parse(run(program, ['-c', script, ...paths])) as Variables[];
  },
};

/** The names must be valid in a shell. */
export const sh: Reader = {
  missing: missingProgram('sh'),
  read: (paths, names) => {
    const script = `for path; do (. "$path"; printf '%s\\0' ${names.map((name) => `"$${name}"`).join(' ')}); done`;
    const values = run('sh', ['-c', script, 'sh', ...paths]).split('\0');
    return paths.map((_path, file) =>
      Object.fromEntries(names.map((name, index) => [name, values[file * names.length + index]])),
    );
  },
};

const [systemdLibrary] = globSync(['/usr/lib/{,*/}systemd/libsystemd-shared-*.so', '/usr/lib64/systemd/libsystemd-shared-*.so']);

/** Calls the two functions with which systemd reads an `EnvironmentFile=`, in its own library. */
export const systemd: Reader = {
  missing: systemdLibrary === undefined ? 'systemd is not installed' : missingProgram('python3'),
  read: (paths) => {
    const script = `
import ctypes, itertools, json, sys
library = ctypes.CDLL(sys.argv[1])
def read(path):
    lines = ctypes.POINTER(ctypes.c_char_p)()
    if library.load_env_file(None, path.encode(), ctypes.byref(lines)) < 0 or not lines:
        return {}
    library.strv_env_clean_with_callback(lines, None, None)
    return dict(line.decode().split('=', 1) for line in itertools.takewhile(bool, lines))
print(json.dumps([read(path) for path in sys.argv[2:]]))`;
    return JSON.parse(run('python3', ['-c', script, systemdLibrary!, ...paths])) as Variables[];
  },
};

export const javaProperties: Reader = {
  missing: missingProgram('javac'),
  read: (paths, names) => {
    const folder = mkdtempSync(join(tmpdir(), 'env-cli-java-'));
    const source = `
class Read {
  public static void main(String[] args) throws Exception {
    for (int file = 1; file < args.length; file++) {
      var properties = new java.util.Properties();
      try (var input = new java.io.FileInputStream(args[file])) { properties.load(input); }
      for (String name : args[0].split(","))
        System.out.println(java.util.Base64.getEncoder().encodeToString(properties.getProperty(name, "?").getBytes("UTF-8")));
    }
  }
}`;
    try {
      writeFileSync(join(folder, 'Read.java'), source);
      const lines = run('java', [join(folder, 'Read.java'), names.join(','), ...paths]).split('\n');
      const values = lines.map((line) => Buffer.from(line, 'base64').toString());
      return paths.map((_path, file) =>
        Object.fromEntries(names.map((name, index) => [name, values[file * names.length + index]])),
      );
    } finally {
      rmSync(folder, { recursive: true });
    }
  },
};
