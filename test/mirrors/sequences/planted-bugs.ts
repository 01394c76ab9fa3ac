import type { SourceEdit } from '../../../libs/simulation/src/source-edit.ts';

const wrongDeletion = 'an object is deleted only if its variable was';

/** Each bug exists only in the memory of `planted-child.ts`. `rule` is the one that a sequence must then break. */
export const plantedBugs: readonly { readonly name: string; readonly rule: string; readonly edit: SourceEdit }[] = [
  {
    name: 'an adopted object gets the stamp of a created one, as in 0.5.0',
    rule: wrongDeletion,
    edit: { library: 'mirroring', function: 'originOf', find: "'adopted'", replace: "'created'" },
  },
  {
    name: 'a stamp without an origin counts as that of a created object',
    rule: wrongDeletion,
    edit: { library: 'mirroring', function: 'originOf', find: 'newest.origin', replace: "newest.origin ?? 'created'" },
  },
  {
    name: 'a variable that a fill has dropped counts as removed',
    rule: wrongDeletion,
    edit: { library: 'environments', function: 'followsGap', find: "propertiesAfter.get('origin') === null", replace: 'true' },
  },
  {
    name: 'an object without tags is not read after its variable was removed',
    rule: 'the object of a removed variable is deleted',
    edit: { library: 'outbox', function: 'planRequestOf', find: 'canLoseStamps(context, job)', replace: 'false' },
  },
  {
    name: 'a disabled object counts as drift',
    rule: 'a disabled value stays disabled',
    edit: { library: 'outbox', function: 'keptKeysOf', find: '!isNew', replace: 'false' },
  },
  {
    name: 'an object of a lost revision counts as an ordinary one',
    rule: 'a value that a restore has lost stays',
    edit: { library: 'mirroring', function: 'isLostStamp', find: 'epoch < restore.epoch', replace: 'false' },
  },
  {
    name: 'no object is ever deleted',
    rule: 'the object of a removed variable is deleted',
    edit: { library: 'mirroring', function: 'planOrphan', find: 'mayDelete(request, found)', replace: 'false' },
  },
];
