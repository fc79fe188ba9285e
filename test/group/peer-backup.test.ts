import { BackupSender, backupFromMember } from '../../src/group/peers/peer-backup';

test('a member ends its backup as soon as the node that fetches it closes it', async () => {
  let isOpen = true;
  async function* bytes() {
    yield Buffer.from('entries');
  }
  const close = async () => void (isOpen = false);
  const scheduler = { defer: () => undefined, every: () => () => undefined };
  const sender = new BackupSender({ begin: async () => ({ expectedBytes: 7, bytes: bytes(), close }) }, scheduler);

  const backup = await backupFromMember(['a'], (_to, _method, body, ms) => sender.serve(body, ms), 1_000);
  expect([backup.expectedBytes, isOpen]).toEqual([7, true]);
  await backup.close();
  expect(isOpen).toBe(false);
});
