import { isGoBuilt } from '../../support/go-build.ts';

export const flux = {
  source: 'test/operator/gitops/flux',
  packages: { source: 'github.com/fluxcd/source-controller', kustomize: 'github.com/fluxcd/kustomize-controller' },
  unoptimized: true,
};
export const argocd = { source: 'test/operator/gitops/argocd', packages: { argocd: '.' }, unoptimized: true };

// `.ci/run` runs this file to learn whether the programs are cached, because their build takes up to 40 minutes.
if (import.meta.main) process.exitCode = (await isGoBuilt(flux)) && (await isGoBuilt(argocd)) ? 0 : 1;
