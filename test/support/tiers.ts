import { matchesGlob } from 'node:path';

/**
 * The test files of each tier, as patterns for their paths without `.test.ts`. A file belongs to the first tier that matches.
 * CONTRIBUTING.md describes what each tier may need.
 */
const patterns = {
  long: [
    // Members and the command line as processes.
    'apps/cli/src/verbs/completion/completion',
    'apps/server/src/{local-cluster,older-disk,random-requests}',
    'apps/server/src/features/cluster/{integrity/integrity,membership,without-leader}',
    'apps/server/src/features/environments/watch/stopped-reader',
    'apps/server/src/member/{bootstrap/known-cluster,process-exit}',
    'apps/server/src/subcommands/{repair/repair,restore/{recover,restore-member,restored-cluster}}',
    'libs/providers/file/src/crash',
    'libs/peers-grpc/src/name-lookup',
    'test/access/{access-control,page}',
    'test/agent/{agent,edge-page,lambda,run}',
    'test/backup/disk-space',
    'test/client/{guide,history-retention,live,package,real-cluster}',
    'test/compat/{federation,mirrored-files}',
    'test/regions/{mirrors,restore}',
    'test/connections/{ipv6,stop-during-lookup}',
    'test/console/links',
    'test/regions/hashing',
    'libs/simulation/src/regions/{linked/*,spread/sixteen-regions}',
    'test/crash/{log-process,recorder}',
    'test/faults/{network,slow-leader,swap}',
    'test/regions/{failures,shared}',
    'test/secrets/{rotation,schedules}',
    // Platforms and programs of others.
    'libs/providers/aws/src/{lambda,stories}',
    'libs/providers/docker/src/{conformance,rollouts}',
    'libs/providers/kubernetes/src/rollouts',
    'test/agent/{export-readers,lambda-emulator,sidecar}',
    'test/audit/{cloud-logs,collector}',
    'test/clients/{go,grpcurl,python,unary-ways}',
    'test/deploy/{cloud-member,container,git-url,mesh-proxies,release}',
    'test/gitops/{apply,controllers,sealed}',
    'test/import/{import,limits,moving-programs,real-readers}',
    'test/kubernetes/{chart-release,end-to-end,environment{,-links,-outage,-scale},injection,lease,rolling-update,store{,-changes,-recovery,-regions}}',
    'test/kubernetes/real-node/*',
    'test/metrics/metrics',
    'test/mirrors/{aws,aws-workloads,azure,clouds,docker,google,hashicorp,kubernetes,store-changes}',
    'test/observability/{otlp,rules,traces}',
    'test/platforms/orchestrators',
    'test/terraform/opentofu',
    'test/tls/{client-authorities,login}',
    'test/vault/programs',
  ],
  platforms: [
    'apps/operator/**',
    'libs/client/src/credentials/credentials',
    'libs/identity/src/kubernetes-tokens',
    'libs/providers/{aws,azure,docker,google,hashicorp,kubernetes}/**',
    'test/{clients,deploy,gitops,kubernetes,metrics,mirrors,observability,platforms,support,windows}/**',
    'test/http/oldest-node',
    'test/readme/package',
    'test/sdks/*',
    'test/secrets/key-services',
    'test/terraform/lint',
    'test/vault/manual',
    'test/vault/spring-program',
  ],
  system: [
    // These suites start processes or threads, use disks and sockets, or try many cases.
    'apps/cli/src/{main,verbs/{backup,edit}/*}',
    'apps/server/src/{main,{lifecycle,member,subcommands,transport/regions}/**}',
    'apps/server/src/calls/{regions/*,requests/decode-request,rights/{canary,sequences*}}',
    'apps/server/src/calls/{secrets/{key-holders,later-secrets},writes/{interleavings,retries}}',
    'apps/server/src/features/{audit/**,cluster/backup/*,environments/{history,pipeline}/*,mirrors/{clouds/*,custody,import-sink}}',
    'libs/client/src/{arguments/checks,client,pipeline/pipeline}',
    'test/regions/admin/*',
    'libs/simulation/src/regions/spread/slots',
    'libs/simulation/src/links/*',
    'libs/{log-file,peers-grpc,store-lmdb}/**',
    'test/regions/sdk-calls',
    'test/vault/*',
    'libs/simulation/src/{regions/{copies,gossip,refusals,residency,restores,seeds,shared/scenarios},shrink,state-store}',
    // These suites need Linux, root or openssl.
    'apps/cli/src/verbs/{agent/output-file,run/child}',
    'apps/server/src/base/{observability/http,tls/*}',
    'libs/http/**',
    'libs/identity/src/https-document',
    'libs/providers/file/src/disk',
    'test/{access,agent,audit,backup,bench,client,compat,connections,console,crash,faults,http,import,regions,secrets,tls}/**',
  ],
  quick: ['{apps,libs}/**/src/**', 'test/{cluster,readme,repository}/*'],
} as const;

export type Tier = keyof typeof patterns;

export const tierNames = Object.keys(patterns) as readonly Tier[];

/** Returns the tier of a test file, or null. The path is relative to the repository. */
export function tierOf(path: string): Tier | null {
  const name = path.replace(/\.test\.ts$/, '');
  return tierNames.find((tier) => patterns[tier].some((pattern) => matchesGlob(name, pattern))) ?? null;
}

/** Returns the patterns that match none of these test files. */
export function unusedPatterns(paths: readonly string[]): string[] {
  const names = paths.map((path) => path.replace(/\.test\.ts$/, ''));
  return Object.values(patterns)
    .flat()
    .filter((pattern) => !names.some((name) => matchesGlob(name, pattern)));
}
