import { type Command, encodeCommand } from '../../src/ledger/codecs/command-codec';
import { encodeValues, RecordType } from '../../src/log/chunk';
import { RestoredDeliveries } from '../../src/offline/restored-deliveries';
import { type VerifyReport } from '../../src/offline/verify';
import { LedgerUnderTest } from '../ledger/ledger-under-test';

test('a position beyond the restored end of its partition is moved back to that end', () => {
  const ledger = new LedgerUnderTest();
  const { catalog } = ledger.state.reader;
  const apply = (commands: Command[]) =>
    ledger.apply(encodeValues(RecordType.Ledger, commands.map(encodeCommand)), 'system');
  const commit = (stream: string, offsets: number[]): Command => ({
    kind: 'commit_positions',
    consumer: 'billing',
    stream,
    positions: offsets.map((nextOffset, partition) => ({ partition, epoch: 0, nextOffset })),
  });
  apply([{ kind: 'create_stream', name: 'orders', partitions: 2 }, commit('orders', [4, 30]), commit('', [0, 12, 7])]);
  const deliveries = new RestoredDeliveries({});
  deliveries.read(ledger.state.reader);
  const groups = [1, 2, ...catalog.groups().map(({ group }) => group)].map((group) => ({
    group,
    replayed: { to: 1, nextOffset: 10 },
  }));
  apply(deliveries.commands({ groups } as unknown as VerifyReport));
  expect(['orders', ''].map((stream) => [...catalog.consumer('billing', stream)!.offsets])).toEqual([
    [4, 10],
    [0, 10, 7],
  ]);
});

test('a later change of a webhook that the rules of the restore point lack is named, and not appended', async () => {
  const ledger = new LedgerUnderTest();
  const settings = { name: 'shop', url: 'https://old.example/', filter: Buffer.alloc(0) };
  const creation: Command = { kind: 'create_webhook', ...settings, secret: Buffer.alloc(32), from: 0, createdBy: '' };
  ledger.apply(encodeValues(RecordType.Ledger, [encodeCommand(creation)]), 'system');
  const deliveries = new RestoredDeliveries({});
  deliveries.read({ catalog: ledger.state.reader.catalog, rulesVersion: () => 6 });
  const later: Command[] = [
    { kind: 'update_webhook', ...settings, url: 'https://new.example/', replacesFilter: false },
    { kind: 'rotate_webhook_secret', name: 'shop', secret: Buffer.alloc(32, 1), overlapMs: 0 },
  ];
  expect(await Array.fromAsync(deliveries.readingLater(later))).toEqual(later);
  expect(deliveries.webhooks).toMatchObject([{ url: settings.url, laterChange: 'lost' }]);
  expect(deliveries.commands({} as VerifyReport)).toEqual([later[1]]);
});
