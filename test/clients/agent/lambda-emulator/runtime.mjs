/** A runtime of Lambda with one function. It returns a variable of its process, and one from the extension. */
const { AWS_LAMBDA_RUNTIME_API, AWS_SESSION_TOKEN, ENV_CLI_AGENT_PORT, ENV_CLI_ENVIRONMENTS, KEY } = process.env;
const invocations = `http://${AWS_LAMBDA_RUNTIME_API}/2018-06-01/runtime/invocation`;
for (;;) {
  const id = (await fetch(`${invocations}/next`)).headers.get('lambda-runtime-aws-request-id');
  const url = `http://localhost:${ENV_CLI_AGENT_PORT}/v1/environments/${ENV_CLI_ENVIRONMENTS}?variable=LEVEL`;
  const response = await fetch(url, { headers: { 'X-Env-Cli-Agent': AWS_SESSION_TOKEN } });
  const body = JSON.stringify({ key: KEY, level: await response.text(), source: response.headers.get('x-env-cli-source') });
  await fetch(`${invocations}/${id}/response`, { method: 'POST', body });
}
