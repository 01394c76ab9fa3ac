export {
  addressesOfConnection,
  type Connection,
  connectionPrefix,
  formatConnection,
  InvalidConnection,
  parseConnection,
  webSocketFieldsOf,
} from './connection-line.ts';
export { connectionIn, connectionVariableOf } from './connection-variables.ts';
export { formatLoginLink, hasHostName, type LoginLink, loginLinkAdvice, parseLoginLink } from './login-link.ts';
