import { describeStore } from './testing/store-conformance.ts';

// Each store, layout and emulator once. conformance.long.test.ts has the other combinations and the workloads.
describeStore('aws-ssm', 'blob');
describeStore('aws-secrets-manager', 'per-variable');
