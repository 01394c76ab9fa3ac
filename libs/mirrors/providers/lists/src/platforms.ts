import { githubActions } from './github/platform.ts';
import { gitlabCi } from './gitlab/platform.ts';
import { listKindOf } from './store/list-kind.ts';
import type { Platform } from './store/platform.ts';
import { vercel } from './vercel/platform.ts';

/** To add one, follow docs/internals/add-a-target.md. */
export const platforms: readonly Platform[] = [githubActions, gitlabCi, vercel];

export const listKinds = platforms.map(listKindOf);
