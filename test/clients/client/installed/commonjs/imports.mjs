import { connect, EnvCliError } from '@env-cli/client';

import firstCalls from './first-calls.cjs';

if ('require' in globalThis) throw new Error('the SDK has left a global variable');
await firstCalls({ connect }, { EnvCliError });
