const credentials = () => Promise.reject(new Error('the source was called'));

/** Makes calls with one form of the SDK, and compares the errors with the class of another form. */
module.exports = async ({ connect }, { EnvCliError } = require('@env-cli/client')) => {
  const show = (error) => console.log(`${error instanceof EnvCliError} ${error.reason}`);
  await connect(process.env.ADDRESS, { credentials }).catch(({ message }) => console.log(message));
  const client = await connect(process.env.ADDRESS);
  await client.environments.get('none').catch(show);
  await client.environments.set('forms', { PORT: 8080 }).catch(show);
  await client.environments.set('forms', { PORT: '8080' }, { createIfAbsent: true, signal: new AbortController().signal });
  console.log((await client.live('forms').ready).get('PORT'));
  await client.close();
};
