/** Questions in the words of a newcomer, each with the pages that answer it. If one fails, improve the page, not the question. */
export const questions: readonly (readonly [question: string, pages: readonly string[]])[] = [
  ['How do I install it?', ['first-steps']],
  ['How do I pass environment variables to my app?', ['consuming']],
  ['How can I import my existing .env file?', ['import']],
  ['How do I set up a production cluster?', ['first-cluster', 'manual-cluster']],
  ['How do I sync secrets to AWS Secrets Manager?', ['mirrors-aws']],
  ['How do I rotate a database password?', ['rotation']],
  ['An API key was leaked, what should I do?', ['leak']],
  ['How do I back up my data?', ['backup']],
  ['Can I require approval before someone changes production?', ['approvals']],
  ['How do I give a teammate read-only access?', ['access']],
];
