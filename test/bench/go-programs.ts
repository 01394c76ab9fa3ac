import { buildGo } from '../support/go-build.ts';

/** Programs in Go: etcd for the comparison, and load generators that need little processor time. */
export interface GoPrograms {
  readonly etcd: string;
  /** The load generator of etcd. */
  readonly benchmark: string;
  /** Calls one unary method of any gRPC server. See etcd/unary/main.go. */
  readonly unary: string;
}

/** Builds the programs, unless they exist. Returns the reason if this machine cannot build them. */
export async function buildGoPrograms(): Promise<GoPrograms | { readonly missing: string }> {
  const built = await buildGo<'etcd' | 'unary'>({
    source: 'test/bench/etcd',
    packages: { etcd: 'go.etcd.io/etcd/server/v3', unary: './unary' },
    onBuild: announce,
  });
  const generator = await buildGo<'benchmark'>({
    source: 'test/bench/etcd-benchmark',
    packages: { benchmark: 'go.etcd.io/etcd/v3/tools/benchmark' },
    onBuild: announce,
  });
  if ('missing' in built) return skipped(built.missing);
  return 'missing' in generator ? skipped(generator.missing) : { ...built, ...generator };
}

function announce(program: string): void {
  process.stderr.write(`bench: building ${program} (a minute or two, once)\n`);
}

function skipped(missing: string): { readonly missing: string } {
  return { missing: `${missing}: the comparisons with etcd and Vault and the unary calls are skipped` };
}
