import { fieldRules, loadMarkedDefinitions } from '../../scripts/generate/field-rules.cjs';

function rulesOfNewField(comment: string): object[] {
  const root = loadMarkedDefinitions();
  const destination = root.lookupType('ledger.v1.SendDestination');
  const Field = destination.fields.account.constructor;
  destination.add(Object.assign(new Field('fill_to', 99, 'string'), { comment }));
  return fieldRules(root).filter(({ name }) => name.endsWith('.fill_to'));
}

test.each(['The balance to reach.', 'rules: eight'])(
  'a new field of a request is refused with the comment "%s"',
  (comment) => {
    expect(() => rulesOfNewField(comment)).toThrow('ledger.v1.SendDestination.fill_to has no valid rules version');
  },
);

test('a new field enters the tables unless older nodes may ignore it', () => {
  expect(rulesOfNewField('rules: 8')).toMatchObject([{ version: 8 }]);
  expect(rulesOfNewField('rules: 6, 8 for "all"')).toMatchObject([{ version: 6, later: { value: 'all', version: 8 } }]);
  expect(rulesOfNewField('rules: any')).toEqual([]);
});
