import { ClusterPolicy } from '../../src/security/permissions/cluster-policy';
import { Policy } from '../../src/security/permissions/policy';

test.each(['\n', '\r\n', '\r'])('every line of a policy applies and is checked if lines end with %j', (end) => {
  const lines = ['# Operators', 'p,root,*,admin', 'p,deputy,*,admin'];
  expect([...Policy.parse(lines.join(end)).admins()].sort()).toEqual(['deputy', 'root']);
  expect(() => Policy.parse([...lines, 'p,till,*,raed'].join(end))).toThrow('Line 4');
});

test('a stored policy with a mistake after a carriage return stays in use', () => {
  const events = { info: jest.fn(), warn: jest.fn() };
  expect(new ClusterPolicy(() => 'p,root,*,admin\rp,till,*,raed\r', events).permissions()).toBeDefined();
  expect(events.warn).toHaveBeenCalledWith({}, expect.stringContaining('Line 2'));
});
