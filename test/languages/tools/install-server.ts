import { join } from 'node:path';
import { commandBlocks } from '../../docs/command-blocks';
import { read } from '../../docs/documents';
import { type Terminal } from '../../docs/terminal';
import { INSTALL, packServer } from './packed-server';

/** Installs the package as the manual says, so that the terminal uses its commands. Returns the package's folder. */
export async function installServer(terminal: Terminal): Promise<string> {
  const { version } = JSON.parse(read('package.json'));
  await packServer(terminal.folder);
  const unpack = commandBlocks().get(`${INSTALL} 2`)!.block.text.replace('VERSION', version);
  expect(unpack).toContain('--prefix /usr ');
  const output = await terminal.type(`export NODE_EXTRA_CA_CERTS=\${LEDGER_TEST_EXTRA_CA_CERTS:-}
    ${unpack.replace('--prefix /usr ', '--prefix "$PWD/usr" --prefer-offline --no-audit ')}\ncommand -v ledger-node`);
  expect(output).toContain(`${version}\n${terminal.folder}/usr/bin/ledger-node`);
  return join(terminal.folder, 'usr/lib/node_modules/ledger-node');
}
