import { matching } from '../run-command';
import { StatementNode } from './statement-node';

const node = new StatementNode();
const OMIT = '--omit-descriptions';

/** Whether the log has the text, as it is or as metadata, which is printed in base64. */
async function isStored(text: string): Promise<boolean> {
  const { stdout } = await node.run('consume', '--output', 'json');
  const metadata = [...stdout.matchAll(/"metadata":"([^"]*)"/g)].map(([, each]) => Buffer.from(each!, 'base64'));
  return stdout.includes(text) || metadata.some((bytes) => bytes.includes(text));
}

const FILES: Record<string, (own: string, secret: string, days: number) => [text: string, options: string]> = {
  statement: (own, secret, days) => [
    ['Date,Description,Amount,Payer', ...rows(days, (day) => `2025-05-0${day},For ${secret},${day}.00,${secret}`)].join(
      '\n',
    ),
    `--profile bank --own-account ${own} --set counter_account=${own}x --derive-ids ${own}`,
  ],
  MT940: (own, secret, days) => [
    [
      ':20:1\n:25:77\n:28C:1\n:60F:C250430USD0,',
      ...rows(days, (day) => `:61:25050${day}C${day},NTRF${secret}\n:86:For ${secret}`),
      `:62F:C25050${days}USD${(days * (days + 1)) / 2},\n`,
    ].join('\n'),
    `--own-account ${own} --set counter_account=${own}x`,
  ],
  journal: (own, secret, days) => [
    [
      'Date,Account,Debit,Credit,Memo,Name',
      ...rows(
        days,
        (day) => `2025-05-0${day},${own}x,${day},,${secret},${secret}\n2025-05-0${day},${own},,${day},${secret},`,
      ),
    ].join('\n'),
    `--derive-ids ${own}`,
  ],
};

function rows(days: number, rowOf: (day: number) => string): string[] {
  return Array.from({ length: days }, (_, i) => rowOf(i + 1));
}

function run(kind: string, own: string, days: number, ...options: string[]) {
  const [text, usual] = FILES[kind]!(own, `Q${own.slice(4)}Z`, days);
  return node.run('import', node.file(text), '--ledger', 'USD', ...usual.split(' '), ...options);
}

describe.each(Object.keys(FILES))('a %s', (kind) => {
  test.each([
    [[OMIT], [OMIT]],
    [[], [OMIT]],
    [[OMIT], []],
  ])('that is imported with %j, and then with %j and a further day, pays each row once', async (first, second) => {
    const own = node.newName();
    expect(await run(kind, own, 2, ...first)).toMatchObject({ exitCode: 0 });
    expect(await run(kind, own, 2, ...second)).toMatchObject({ exitCode: 0 });
    expect(node.posted(own)).toBe('3.00');
    expect(await run(kind, own, 3, ...second)).toMatchObject({ exitCode: 0 });
    expect([node.posted(own), await isStored(`Q${own.slice(4)}Z`)]).toEqual(['6.00', first.length + second.length < 2]);
  });
});

test.each([
  ['statement', '--map', 'counter_account=Payer'],
  ['statement', '--set', 'id={Date}{Description}'],
  ['statement', '--label', 'who={Payer}'],
  ['MT940', '--set', 'counter_account=from:{Name}'],
  ['journal', '--set', 'account={Account}:{Name}'],
  ['journal', '--label', 'text={Memo}'],
])('a %s with %s %s would store the text elsewhere, and is refused', async (kind, ...options) => {
  const { offset } = node;
  expect(await run(kind, node.newName(), 2, OMIT, ...options)).toMatchObject({
    exitCode: 2,
    stderr: matching('would still store'),
  });
  expect(node.offset).toBe(offset);
});

test('a saved profile keeps the option, also for a bank file', async () => {
  const [own, profile] = [node.newName(), `${node.file('')}.yaml`];
  await node.run('import', OMIT, '--save-profile', profile);
  expect(await run('MT940', own, 2, '--profile', profile)).toMatchObject({ exitCode: 0 });
  expect(await isStored(`Q${own.slice(4)}Z`)).toBe(false);
});
