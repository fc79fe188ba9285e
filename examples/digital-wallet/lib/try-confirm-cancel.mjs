// 3. Try-confirm/cancel (TC/C): each part is a separate local transaction, and a cancelled transfer is undone. The
// payer's database records the phases, so that another coordinator can finish a transfer after a crash.
import { move, openAll } from './databases.mjs';

const PHASES = `CREATE TABLE phases (
  id text PRIMARY KEY, content text, try_payer text, try_payee text, second_phase text, second_status text,
  out_of_order boolean NOT NULL DEFAULT false)`;
const TRIED = 'CREATE TABLE tried (id text PRIMARY KEY, cancelled boolean NOT NULL)';

export async function tryConfirmCancel({ say, databases, showBalances }) {
  const [payer, payee] = await openAll(databases.map(({ url }) => url));
  await payer.query(PHASES);
  await payee.query(TRIED);

  /** Applies a change and records the status of its phase in one transaction. */
  const step = async (id, column, status, change = async () => {}) => {
    await payer.query('BEGIN');
    await change();
    await payer.query(`UPDATE phases SET ${column} = $2 WHERE id = $1`, [id, status]);
    await payer.query('COMMIT');
  };
  const begin = async (id) => {
    await payer.query("INSERT INTO phases VALUES ($1, 'A pays C 1.00', 'asked', 'asked')", [id]);
    await step(id, 'try_payer', 'done', () => move(payer, 'A', -1));
  };
  const second = (id, phase) =>
    payer.query("UPDATE phases SET second_phase = $2, second_status = 'asked' WHERE id = $1", [id, phase]);
  const show = async (id) => {
    const { rows } = await payer.query('SELECT * FROM phases WHERE id = $1', [id]);
    say(
      Object.entries(rows[0])
        .map(([name, value]) => `${name}: ${value ?? '-'}`)
        .join(', '),
    );
  };

  await showBalances('before');
  await begin('t1');
  await payee.query("INSERT INTO tried VALUES ('t1', false)");
  await step('t1', 'try_payee', 'done');
  await second('t1', 'confirm');
  await showBalances('tried');
  await move(payee, 'C', 1);
  await step('t1', 'second_status', 'done');
  await showBalances('then');
  await show('t1');

  say('a second transfer is cancelled, and the cancel reaches the payee before the try:');
  await begin('t2');
  await second('t2', 'cancel');
  const { rowCount } = await payee.query("INSERT INTO tried VALUES ('t2', true) ON CONFLICT DO NOTHING");
  if (rowCount === 1) await payer.query("UPDATE phases SET out_of_order = true WHERE id = 't2'");
  const late = await payee.query("INSERT INTO tried VALUES ('t2', false) ON CONFLICT DO NOTHING");
  await step('t2', 'try_payee', late.rowCount === 0 ? 'refused' : 'done');
  await step('t2', 'second_status', 'done', () => move(payer, 'A', 1));
  await showBalances('then');
  await show('t2');
  await Promise.all([payer, payee].map((database) => database.end()));
}
