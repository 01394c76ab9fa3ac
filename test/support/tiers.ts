import { matchesGlob } from 'node:path';

/**
 * The test files of each tier, as patterns for their paths without `.test.ts`. A file belongs to the first tier that matches.
 * CONTRIBUTING.md describes what each tier may need.
 */
const patterns = {
  long: [
    // The slow tests of a subject whose other tests run each time.
    '**/*.long',
    // Members and the command line as processes.
    'apps/cli/src/verbs/completion/completion',
    'apps/server/src/{local-cluster,older-disk,random-requests}',
    'apps/server/src/features/cluster/{integrity/integrity,membership,without-leader}',
    'apps/server/src/features/environments/watch/stopped-reader',
    'apps/server/src/member/{bootstrap/known-cluster,process-exit}',
    'apps/server/src/subcommands/restore/{restore-member,restored-cluster}',
    'libs/providers/file/src/crash',
    'libs/peers-grpc/src/name-lookup',
    'test/access/{access-control,page}',
    'test/agent/{agent,edge-page,files-and-cache,run-mask}',
    'test/backup/{disk-space,drill,take-back}',
    'test/client/{guide,history-retention,live,package,real-cluster}',
    'test/cluster/doctor-members',
    'test/compat/{failover,instances,regions}',
    'test/console/{firefox,jobs/*,links,regions,requests,warnings}',
    'test/http/second-site',
    'test/notify/clusters',
    'test/regions/{admin/{cluster-init,lifecycle},instances,mirrors,restore,router,trial}',
    'test/connections/{ipv6,stop-during-lookup}',
    'test/regions/hashing',
    'libs/simulation/src/regions/{linked/*,spread/sixteen-regions}',
    'test/crash/{log-process,recorder}',
    'test/faults/{network,slow-leader,swap}',
    'test/regions/shared',
    'test/secrets/{leak-page,schedules}',
    'test/rotation/{faults,page,regions}',
    // Platforms and programs of others.
    'libs/providers/aws/src/{lambda,stories}',
    'libs/providers/{aws,azure,hashicorp}/src/probe',
    'libs/providers/docker/src/{conformance,rollouts}',
    'libs/providers/kubernetes/src/rollouts',
    'test/agent/{export-readers,lambda-emulator,sidecar}',
    'test/audit/{cloud-logs,collector}',
    'test/backup/{drill-command,store-programs,upload-memory}',
    'test/clients/{go,grpcurl,python,unary-ways}',
    'test/deploy/{cloud-member,container,first-cluster,git-url,mesh-proxies,release}',
    'test/gitops/{apply,controllers,sealed}',
    'test/import/{import,limits,moving-programs,real-readers}',
    'test/kubernetes/{chart-release,environment{,-links,-outage,-scale},injection,lease,rolling-update,store{,-changes,-recovery,-regions,-uploads}}',
    'test/kubernetes/real-node/*',
    'test/machines/*',
    'test/metrics/metrics',
    'test/mirrors/{aws,aws-workloads,azure,clouds,docker,google,hashicorp,kubernetes,store-changes}',
    'test/mirrors/adopted-stores/scale',
    'test/observability/otlp',
    'test/platforms/orchestrators',
    'test/sdks/{bad-input,uwsgi}',
    'test/tls/client-authorities',
    'test/vault/{manual,programs,spring-program}',
    'test/windows/wine',
  ],
  platforms: [
    'apps/operator/**',
    'libs/client/src/credentials/credentials',
    'libs/identity/src/kubernetes-tokens',
    'libs/providers/{aws,azure,docker,google,hashicorp,kubernetes}/**',
    'test/{clients,deploy,gitops,kubernetes,metrics,mirrors,observability,platforms,support,windows}/**',
    'test/backup/object-stores',
    'test/compat/released-mirrors',
    'test/http/oldest-node',
    'test/readme/package',
    'test/rotation/postgres',
    'test/sdks/*',
    'test/secrets/key-services',
    'test/terraform/*',
  ],
  system: [
    // These suites start processes or threads, use disks and sockets, or try many cases.
    'apps/cli/src/{main,verbs/{{backup,edit}/*,program/certs}}',
    'apps/server/src/{main,{lifecycle,member,subcommands,transport/regions}/**}',
    'apps/server/src/calls/{{reads,regions,secrets,writes}/*,requests/decode-request,rights/!(matrix)}',
    'apps/server/src/features/{access,audit,change-requests,clouds,cluster,instances,links,mirrors,redactions,regions}/**',
    'apps/server/src/features/environments/{browsing,due-worker,inheritance,preview,{history,pipeline,previews,watch}/*}',
    'libs/client/src/{arguments/checks,client,live/live,pipeline/{pipeline,*.fuzz},watch/watch}',
    'libs/environments/src/apply/{preview,state-machine}',
    'libs/outbox/src/outbox-worker',
    'test/cluster/!(leader-loss)',
    'test/repository/{audit,ci-run,hand-written-codecs,runner,tiers,turns}',
    'libs/{log-file,peers-grpc,store-lmdb}/**',
    'test/vault/*',
    'libs/simulation/src/{{links,regions}/**,shrink,state-store}',
    // These suites need Linux, root or openssl.
    'apps/cli/src/verbs/{agent/output-file,run/child}',
    'apps/server/src/base/{observability/http,tls/*}',
    'libs/http/**',
    'libs/system/src/sync-directory',
    'libs/identity/src/https-document',
    'libs/providers/file/src/disk',
    'test/{access,agent,audit,backup,bench,client,compat,connections,console,crash,faults,http,import,notify,regions,rotation,secrets,tls}/**',
  ],
  quick: ['{apps,libs}/**/src/**', 'test/{cluster,readme,repository,year}/*'],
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
