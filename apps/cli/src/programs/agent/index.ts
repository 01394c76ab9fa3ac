export type { AgentFlags } from './agent-options.ts';
export { agent } from './agent.ts';
