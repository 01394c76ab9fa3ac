import type { SourceEdit } from '../../../libs/consensus/simulation/src/source-edit.ts';

const wrongDeletion = 'an object is deleted only if its variable was';

export interface PlantedBug {
  readonly name: string;
  readonly rule: string;
  readonly edit: SourceEdit;
  /** Set if the sequences of restores must find it. */
  readonly isOfRestores?: true;
}

/** Each bug exists only in the memory of `planted-child.ts`. `rule` is the one that a sequence must then break. */
export const plantedBugs: readonly PlantedBug[] = [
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
  {
    name: 'a pull imports the objects that the restored cluster has written, as in 0.7.0',
    rule: 'a second run changes nothing',
    edit: { library: 'server', function: 'withoutOutdated', find: 'isOutdated(name)', replace: 'false' },
    isOfRestores: true,
  },
  {
    name: 'an import does not consult the other targets',
    rule: 'a variable has its own mark',
    edit: { library: 'server', function: 'rescuedFrom', find: 'before.others', replace: '[]' },
    isOfRestores: true,
  },
  {
    name: 'an import takes the name that a store has changed',
    rule: 'a second run changes nothing',
    edit: { library: 'server', function: 'spellerOf', find: 'byKey.get(key)', replace: 'undefined' },
    isOfRestores: true,
  },
  {
    name: 'a mirror writes a variable that a lost revision has removed, as in 0.7.0',
    rule: 'a removed value stays unreadable',
    edit: { library: 'outbox', function: 'lostChangesOf', find: '!isReplaced(name, undefined, restore)', replace: 'false' },
    isOfRestores: true,
  },
];
