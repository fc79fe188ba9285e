import { once } from 'node:events';
import { type AddressInfo, createServer } from 'node:net';
import { ledger } from '../cli/ledger/run-command';

/**
 * Runs the `ledger` commands of bash scripts in the test's process and its folder, which costs a fraction of starting the
 * program. It is for commands that also run on the built program.
 */
export class CommandServer {
  /** A request has the number of arguments, the arguments and the input. Each of these ends with a zero byte. */
  private readonly server = createServer((socket) => {
    let request = '';
    socket.setEncoding('utf8').on('data', (text: string) => {
      request += text;
      const [count, ...fields] = request.split('\0').slice(0, -1);
      if (fields.length !== Number(count) + 1) return;
      void ledger(fields.slice(0, -1), { stdin: fields.at(-1)! }).then(({ exitCode, stderr, stdout }) =>
        socket.end([exitCode, stderr, stdout].join('\0')),
      );
    });
  });

  async listen(): Promise<void> {
    await once(this.server.listen(0, '127.0.0.1'), 'listening');
  }

  /** Defines the function `ledger_in_test`, which takes the arguments of `ledger`. */
  get shellFunction(): string {
    return String.raw`ledger_in_test() {
      local status errors
      { printf '%s\0' $# "$@"; cat; printf '\0'; } >&3
      read -rd '' status <&3
      IFS= read -rd '' errors <&3
      printf %s "$errors" >&2
      cat <&3
      return "$status"
    } 3<> /dev/tcp/127.0.0.1/${(this.server.address() as AddressInfo).port}`;
  }

  close(): void {
    this.server.close();
  }
}
