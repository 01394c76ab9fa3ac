import { execFileSync } from 'node:child_process';
import { cpSync, existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';

import { DockerfileParser, JSONInstruction } from 'dockerfile-ast';

export const containerfile: string = readFileSync('deploy/Containerfile', 'utf8');

interface Step {
  readonly keyword: string;
  readonly args: string;
  readonly fromBuild: boolean;
}

/** The instructions of each stage. Tests execute them themselves, because they have no container engine. */
function stagesOf(): readonly (readonly Step[])[] {
  const stages: Step[][] = [];
  for (const instruction of DockerfileParser.parse(containerfile).getInstructions()) {
    const keyword = instruction.getKeyword();
    if (keyword === 'FROM') stages.push([]);
    const fromBuild =
      instruction instanceof JSONInstruction && instruction.getFlags().some((flag) => flag.toString() === '--from=build');
    stages.at(-1)!.push({ keyword, args: instruction.getArgumentsContent() ?? '', fromBuild });
  }
  return stages;
}

/**
 * Copies all files that Git does not ignore, including changed ones. `COPY . .` copies the same files, except those in
 * .dockerignore.
 */
function copyRepository(to: string): void {
  const listed = execFileSync('git', ['ls-files', '-co', '--exclude-standard', '-z'], { encoding: 'utf8' });
  for (const file of listed.split('\0')) {
    if (file === '' || !existsSync(file)) continue;
    mkdirSync(dirname(join(to, file)), { recursive: true });
    cpSync(file, join(to, file));
  }
}

/**
 * The environment variables of the user who started the tests. The variables that npm sets for the test script would confuse
 * another npm.
 */
function outerEnvironment(): NodeJS.ProcessEnv {
  const ours =
    /^npm_(lifecycle|package|node|execpath|command|config_(local_prefix|global_prefix|prefix))|^(INIT_CWD|NODE_OPTIONS)$/;
  return Object.fromEntries(Object.entries(process.env).filter(([name]) => !ours.test(name)));
}

function shell(command: string, cwd: string): void {
  execFileSync('sh', ['-ec', command], { cwd, stdio: ['ignore', 'ignore', 'inherit'], env: outerEnvironment() });
}

/** Builds the first stage, and writes the files of the last one into `root`. `run` executes a command of the last stage. */
export function buildImageFiles(root: string, run: (command: string) => void): void {
  const source = mkdtempSync(join(tmpdir(), 'env-cli-image-source-'));
  try {
    for (const path of ['usr/local/bin', 'var/lib', 'opt/env-cli']) mkdirSync(join(root, path), { recursive: true });
    const [build, final] = stagesOf();
    for (const { keyword, args } of build!) {
      if (keyword === 'COPY') copyRepository(source);
      if (keyword === 'RUN') shell(args, source);
    }
    for (const { keyword, args, fromBuild } of final!) {
      if (keyword === 'COPY' && fromBuild) {
        const paths = args.split(/\s+/);
        const to = paths.pop()!;
        for (const path of paths)
          cpSync(path.replace('/src', source), join(root, to, to.endsWith('/') ? path.slice(path.lastIndexOf('/')) : ''), {
            recursive: true,
            verbatimSymlinks: true,
          });
      }
      if (keyword === 'RUN') run(args);
    }
  } finally {
    rmSync(source, { recursive: true, force: true });
  }
}

/** The arguments of all instructions of the last stage with this keyword. */
export function lastStageValue(keyword: string): string {
  const steps = stagesOf().at(-1)!;
  return steps.flatMap((step) => (step.keyword === keyword ? [step.args] : [])).join(' ');
}

/** The environment variables that the image sets. */
export function imageEnvironment(): Record<string, string> {
  const assignments = lastStageValue('ENV').split(/\s+/);
  return Object.fromEntries(assignments.map((assignment) => assignment.split('=')));
}
