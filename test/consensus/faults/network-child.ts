import { connect, createServer, type Socket } from 'node:net';
import { createInterface } from 'node:readline';

/**
 * One node of a test network. It listens at `HOST:PORT`. For each line `ADDRESS TEXT` on its standard input, it sends the text to
 * that address. It prints `ready`, `heard TEXT` for received text, and `answered TEXT` when the other node has confirmed the
 * text. Like a member, it has one connection per address.
 */
const [host = '', port = ''] = (process.argv[2] ?? '').split(':');
const report = (line: string): void => void process.stdout.write(`${line}\n`);
const links = new Map<string, Socket>();

const server = createServer((socket) => {
  createInterface({ input: socket }).on('line', (text) => {
    report(`heard ${text}`);
    socket.write(`${text}\n`);
  });
});
server.listen(Number(port), host, () => report('ready'));

function linkTo(address: string): Socket {
  const found = links.get(address);
  if (found !== undefined) return found;
  const [to = '', at = ''] = address.split(':');
  const socket = connect({ host: to, port: Number(at), noDelay: true });
  createInterface({ input: socket }).on('line', (text) => report(`answered ${text}`));
  links.set(address, socket);
  return socket;
}

createInterface({ input: process.stdin }).on('line', (line) => {
  const [address = '', text = ''] = line.split(' ');
  linkTo(address).write(`${text}\n`);
});
