/** If this fails, add the new kind of request to request-kinds.ts, or an example of the new field to variants.ts. */
import { decodeCommands } from '../../src/ledger/codecs/command-codec';
import { COMMAND_KINDS, isSystemCommand } from '../../src/ledger/commands/definitions';
import { iterateChunks } from '../../src/log/chunk';
import { TransferKind } from '../../src/proto/generated/ledger-v1';
import { clientDefinition, publishedPackage } from '../../src/proto/load';
import { checkBooks, newPartitions } from '../partitions/races/race';
import { FIRST_TIME } from '../partitions/races/race-plan';
import { World } from '../partitions/races/world';
import { hasSucceeded } from '../support/service-calls';
import { Fixture, LIMITS } from './fixture';
import { REQUEST_KINDS } from './request-kinds';
import { callOf, SEND_EXAMPLES, variantsOf } from './variants';

const READS_AND_WRAPPERS = /^(Get|List|Watch|DryRun|BatchCalls$|SubmitBatches$)/;
const WRITTEN_BY_NODES = /_crossings?$|_round$|^(lock_rows|expire_hold|seal_period)$/;
const kinds = Object.values(REQUEST_KINDS);

test('every method that writes and every kind of transfer has a kind of request', () => {
  const methods = Object.keys(clientDefinition('ledger.v1.Ledger')).filter((name) => !READS_AND_WRAPPERS.test(name));
  expect(kinds.map(({ method }) => method)).toEqual(expect.arrayContaining(methods));
  const used = kinds.map(({ fields }) => Reflect.get(fields(new Fixture(0, 'none')), 'kind') ?? TransferKind.PLAIN);
  expect(new Set([...used, TransferKind.EXPIRY])).toEqual(
    new Set(Object.values(TransferKind).filter(Number.isInteger)),
  );
});

test('every kind and every option succeeds in some request, and together they write every command', async () => {
  const world = new World(newPartitions({ partitions: 1 }), FIRST_TIME);
  const variants = Object.keys(REQUEST_KINDS).flatMap(variantsOf);
  const commands = COMMAND_KINDS.filter((kind) => !isSystemCommand(kind) && !WRITTEN_BY_NODES.test(kind));
  const missing = new Set([...variants.flatMap(({ kind, options }) => [kind, ...options]), ...commands]);
  for (const [number, variant] of variants.entries()) {
    const fixture = new Fixture(number, LIMITS[number % LIMITS.length]!);
    const call = callOf(variant, fixture);
    const answers = await world.run(world.answers([...fixture.setup, call]));
    if (hasSucceeded(answers.pop())) missing.delete(variant.options[0] ?? variant.kind);
    expect(answers.filter((answer) => !hasSucceeded(answer))).toEqual([]);
  }
  for (const { body } of world.partitions[0]!.log.flatMap(({ payload }) => iterateChunks(payload)))
    for (const { kind } of decodeCommands(body)) missing.delete(kind);
  expect([...missing]).toEqual([]);
  await checkBooks(world);
});

test('every field of a source and of a destination succeeds in some send', async () => {
  const fields = ['SendSource', 'SendDestination'].flatMap((message) => {
    const { type } = publishedPackage()[`ledger.v1.${message}`] as { type: { field: { name: string }[] } };
    return type.field.map(({ name }) => `${message}.${name}`);
  });
  expect(Object.keys(SEND_EXAMPLES).sort()).toEqual(fields.sort());
  const world = new World(newPartitions({ partitions: 1 }), FIRST_TIME);
  for (const [number, example] of Object.values(SEND_EXAMPLES).entries()) {
    const fixture = new Fixture(number, 'none');
    const call = { method: 'Send', request: { ...fixture.send(), ...example(fixture) } };
    const answers = await world.run(world.answers([...fixture.setup, call]));
    expect(answers.filter((answer) => !hasSucceeded(answer))).toEqual([]);
  }
  await checkBooks(world);
});
