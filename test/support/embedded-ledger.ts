import { type EmbeddedLedger, type EmbeddedOptions, startLedger as startUnaudited } from '../../src/embedded';
import { LedgerNode } from '../../src/node/ledger-node';
import { auditAndClose } from './final-audit';

/** Starts an embedded ledger whose `stop` begins with the audit, and whose client returns refusals by default. */
export async function startLedger(options: EmbeddedOptions<'return'>): Promise<EmbeddedLedger<'return'>> {
  // The public interface hides the node, which is started before the first wait.
  const start = jest.spyOn(LedgerNode.prototype, 'start');
  const starting = startUnaudited({ refusals: 'return', ...options });
  const node = start.mock.contexts[0] as LedgerNode;
  start.mockRestore();
  const ledger = await starting;
  return { ...ledger, stop: () => auditAndClose([{ name: 'the embedded ledger', node }], () => ledger.stop()) };
}
