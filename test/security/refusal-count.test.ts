import { Access, fullAccess } from '../../src/security/access';
import { ANONYMOUS } from '../../src/security/caller';

test('a read that is attempted again reports its refusal once, and each refused write is reported', () => {
  const reported: string[] = [];
  const access = new Access(ANONYMOUS, {
    ...fullAccess()['options'],
    onRefused: ({ message }) => reported.push(message.slice(message.indexOf(' to '))),
  });
  for (const action of ['read', 'read', 'debit', 'debit'] as const) access.refusal(action, 'account/a');
  access.refusal('read', 'account/b');
  expect(reported).toEqual([
    ' to read to account/a',
    ' to debit to account/a',
    ' to debit to account/a',
    ' to read to account/b',
  ]);
});
