/** The labels of the dialog's fields that members name in their advice. */
export const adoptionLabels = {
  into: 'Folder in the cluster',
  exclude: 'Leave out',
  overwrite: 'Overwrite in the cluster',
  'allow-empty': 'Allow empty values',
  merge: 'Add variables to the store',
  'adopt-managed': 'Adopt managed',
  'follow-home': 'Follow the home',
  probe: 'Check the permissions',
} as const;

/** Members give advice for the command line. These are the same steps with the fields of the dialog. */
export function inAdoptionWords(message: string): string {
  return message
    .replace(/with 'env-cli edit .* --request'/, 'in a change request')
    .replace(/with 'env-cli mirror update .* --prefix PREFIX'/, 'with “Change” on the page of the mirror')
    .replace('leave it out with --exclude', `enter it under “${adoptionLabels.exclude}”`)
    .replace('leave the environment out with --exclude', `enter the environment under “${adoptionLabels.exclude}”`)
    .replaceAll('use --into', `enter another “${adoptionLabels.into}”`)
    .replace('without --follow-home', `without “${adoptionLabels['follow-home']}”`)
    .replace('alternative --layout', 'alternative “Layout”')
    .replace('alternative --name-template', 'alternative “Name template”')
    .replaceAll(' --tag ', ' “Tags” ')
    .replace(' --kms-key-id ', ' “KMS key ID” ')
    .replace('add --datacenter', 'enter its “Datacenter”')
    .replaceAll(
      /add --(overwrite|allow-empty|merge|adopt-managed)/g,
      (_, flag: keyof typeof adoptionLabels) => `select “${adoptionLabels[flag]}”`,
    );
}
