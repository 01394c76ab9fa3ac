export { externalChange } from './external-change.ts';
export { hash, StoreHarness, type WriteFault } from './store-harness.ts';
export { type StoreUnderTest, storyCases } from './store-stories.ts';
export { keyServiceRules, type KeyServiceUnderTest } from './key-service-rules.ts';
export { disabledRules, disabledVariableRules, undoRules } from './undo-rules.ts';
