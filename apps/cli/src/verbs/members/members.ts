import type { MembersAnswer, NewMember } from '@env-cli/client';

import { withClient, type Invocation } from '../../invocation.ts';
import { printData, printMessage } from '../../output/io.ts';
import { printAsData } from '../../output/data-output.ts';
import { cell, formatTable, type Column } from '../../output/table.ts';

const columns: readonly Column[] = [
  { title: 'MEMBER', align: 'right' },
  { title: 'API' },
  { title: 'PEERS' },
  { title: 'ROLE' },
  { title: 'CONNECTED' },
  { title: 'REGION', optional: true },
  { title: 'ZONE', optional: true },
];

/** Used in the message for a change with an unknown outcome. */
const membershipChange = { checkCommand: 'env-cli member list' } as const;

/** `env-cli member list`. */
export async function list(invocation: Invocation): Promise<void> {
  const response = await withClient(invocation, (client) => client.cluster.members());
  if (!(await printAsData(invocation, response))) await printMembers(invocation, response);
}

/** `env-cli member add MEMBER ADDRESS [MEMBER ADDRESS]...`. */
export async function add(invocation: Invocation, members: readonly Required<NewMember>[], force: string): Promise<void> {
  invocation.attempt = membershipChange;
  const [one, ...more] = members as [Required<NewMember>, ...Required<NewMember>[]];
  const { answer: response, known } = await withClient(invocation, async ({ cluster }) => {
    // The response to a repeated call does not show whether the members existed before the first call.
    const before = await cluster.members();
    const after = await (more.length === 0
      ? cluster.addMember(one, { force })
      : cluster.changeMembers({ add: members }, { force }));
    return { answer: after, known: before.members.map(({ memberId }) => memberId) };
  });
  if (await printAsData(invocation, response)) return;
  const [repeated, added] = [true, false].map((isKnown) => members.filter((each) => known.includes(each.memberId) === isKnown));
  if (added!.length > 0) await printMessage(invocation.io, addedMessage(added!, one.learner));
  for (const { memberId } of repeated!) await printMessage(invocation.io, repeatedMessage(memberId, response));
}

function addedMessage(members: readonly NewMember[], learner: boolean): string {
  const numbers = members.map(({ memberId }) => memberId);
  if (numbers.length > 1) {
    const next = learner
      ? "They remain learners until you run 'env-cli member promote' for each of them."
      : "They become voters when they have caught up. To check, run 'env-cli member list'.";
    return `Members ${formatList(numbers)} were added. ${next}`;
  }
  const next = learner
    ? `It remains a learner until you run 'env-cli member promote ${numbers[0]}'.`
    : "It becomes a voter when it has caught up. To check, run 'env-cli member list'.";
  return `Member ${numbers[0]} was added. ${next}`;
}

/** The message for a member that already existed before the call. */
function repeatedMessage(memberId: number, { members }: MembersAnswer): string {
  const isLearner = members.some((member) => member.memberId === memberId && member.role === 'learner');
  const role = isLearner ? `is a learner. To make it a voter, run 'env-cli member promote ${memberId}'` : 'is a voter';
  return `Member ${memberId} already exists. It ${role}.`;
}

/** `env-cli member replace MEMBER NEW-MEMBER ADDRESS`. */
export async function replace(
  invocation: Invocation,
  replaced: { readonly memberId: number; readonly newMemberId: number; readonly peerAddress: string },
  force: string,
): Promise<void> {
  invocation.attempt = membershipChange;
  const { memberId, newMemberId } = replaced;
  const response = await withClient(invocation, (client) => client.cluster.replaceMember(replaced, { force }));
  if (await printAsData(invocation, response)) return;
  const isMember = (id: number): boolean => response.members.some((member) => member.memberId === id);
  // The call was repeated after the replacement had finished.
  if (isMember(newMemberId) && !isMember(memberId)) {
    return await printMessage(invocation.io, `Member ${newMemberId} has already replaced member ${memberId}.`);
  }
  const next = `The cluster removes member ${memberId} when member ${newMemberId} has caught up. To check, run 'env-cli member list'.`;
  await printMessage(invocation.io, `Member ${newMemberId} was added to replace member ${memberId}. ${next}`);
}

/** `env-cli member promote MEMBER`. */
export async function promote(invocation: Invocation, memberId: number, force: string): Promise<void> {
  invocation.attempt = membershipChange;
  const response = await withClient(invocation, (client) => client.cluster.promoteMember(memberId, { force }));
  if (!(await printAsData(invocation, response))) await printMessage(invocation.io, `Member ${memberId} is a voter.`);
}

/** `env-cli member remove MEMBER...`. */
export async function remove(invocation: Invocation, memberIds: readonly number[], force: string): Promise<void> {
  invocation.attempt = membershipChange;
  const [one, ...more] = memberIds as [number, ...number[]];
  const response = await withClient(invocation, ({ cluster }) =>
    more.length === 0 ? cluster.removeMember(one, { force }) : cluster.changeMembers({ remove: memberIds }, { force }),
  );
  if (await printAsData(invocation, response)) return;
  const text =
    more.length === 0
      ? `Member ${one} was removed. Stop its process. Its id cannot be used again.`
      : `Members ${formatList(memberIds)} were removed. Stop their processes. Their ids cannot be used again.`;
  await printMessage(invocation.io, text);
}

function formatList(numbers: readonly number[]): string {
  return new Intl.ListFormat('en').format(numbers.map(String));
}

async function printMembers(invocation: Invocation, { members }: MembersAnswer): Promise<void> {
  const rows = members.map(({ memberId, apiAddress, peerAddress, role, connected, replaces, region, zone }) => [
    String(memberId),
    cell(apiAddress),
    cell(peerAddress),
    replaces === 0 ? role : `${role}, replaces ${replaces}`,
    connected ? 'yes' : invocation.style.red('no'),
    cell(region),
    cell(zone),
  ]);
  await printData(invocation.io, formatTable(columns, rows, invocation));
}
