// A model checker: for a few requests, it explores every interleaving of the programs' steps and crashes. It does what
// TLA+ does for a specification, but with the rules that the programs themselves use (lib/payments.mjs).
//
//   node examples/distributed-payment/model.mjs
import { pathToFileURL } from 'node:url';
import { cents, decimal, identityOf, paymentsOf, settle } from './lib/payments.mjs';

const MAX_CRASHES = 2;

/** Three requests with the same id (two to Bob and one to Carol), followed by a request with a different id. */
const REQUESTS = [
  { request_id: '1', from: 'Alice', amount: '0.50', to: 'Bob' },
  { request_id: '1', from: 'Alice', amount: '0.50', to: 'Carol' },
  { request_id: '1', from: 'Alice', amount: '0.50', to: 'Bob' },
  { request_id: '2', from: 'Bob', amount: '0.20', to: 'Alice' },
];

export const OURS = { identityOf, remembersRequests: true };
/** The rules of the original pipeline, in which only accountants detect duplicates, and only by request id. */
export const ORIGINAL = { identityOf: ({ request_id }) => request_id, remembersRequests: false };

/** The placements of accounts in partitions: all together, one separate from the others, or all separate. */
const PLACEMENTS = [
  { Alice: 0, Bob: 0, Carol: 0 },
  { Alice: 0, Bob: 0, Carol: 1 },
  { Alice: 0, Bob: 1, Carol: 0 },
  { Alice: 0, Bob: 1, Carol: 1 },
  { Alice: 0, Bob: 1, Carol: 2 },
];

/**
 * @param {typeof OURS} rules
 * @param {string} [minBalance] as for `paymentd -min-balance`
 * @returns {{ states: number, faults: Map<string, string[]> }} each kind of violation, with the shortest path to it
 */
export function explore(rules, minBalance) {
  const faults = new Map();
  let states = 0;
  for (const placement of PLACEMENTS) {
    const start = {
      paymentd: { position: 0, made: 0, known: [] },
      accountants: [0, 1, 2].map(() => ({ position: 0, made: 0, known: [], balances: {} })),
      payments: [[], [], []],
      crashes: 0,
    };
    const seen = new Set([JSON.stringify(start)]);
    let level = [{ state: start, path: [`accounts in partitions ${JSON.stringify(placement)}`] }];
    while (level.length > 0) {
      const following = [];
      for (const { state, path } of level) {
        const steps = stepsFrom(state, { rules, minBalance, placement });
        if (steps.every(({ isCrash }) => isCrash)) {
          const fault = violationOf(state, minBalance);
          if (fault && !faults.has(fault)) faults.set(fault, path);
        }
        for (const { name, next } of steps) {
          const text = JSON.stringify(next);
          if (seen.has(text)) continue;
          seen.add(text);
          following.push({ state: next, path: [...path, name] });
        }
      }
      level = following;
    }
    states += seen.size;
  }
  return { states, faults };
}

/**
 * Returns all possible next steps. After a crash, a process repeats any output that it had produced but not yet
 * recorded.
 */
function stepsFrom(state, { rules, minBalance, placement }) {
  const steps = [];
  const step = (name, change, isCrash = false) => {
    const next = structuredClone(state);
    change(next);
    steps.push({ name, next, isCrash });
  };
  const append = (next, payment) => next.payments[placement[payment.account]].push(payment);

  const request = REQUESTS[state.paymentd.position];
  if (request) {
    const { made, known } = state.paymentd;
    const isKnown = rules.remembersRequests && known.includes(request.request_id);
    const payment = isKnown ? undefined : paymentsOf(request, minBalance)[made];
    if (payment) {
      step(`paymentd makes ${describe(payment)}`, (next) => {
        append(next, payment);
        next.paymentd.made += 1;
      });
    } else {
      step(`paymentd is done with request ${state.paymentd.position}`, ({ paymentd }) => {
        Object.assign(paymentd, { position: paymentd.position + 1, made: 0 });
        if (!isKnown) paymentd.known.push(request.request_id);
      });
    }
  }
  for (const [at, accountant] of state.accountants.entries()) {
    const payment = state.payments[at][accountant.position];
    if (!payment) continue;
    const identity = rules.identityOf(payment);
    const isKnown = accountant.known.includes(identity);
    const before = cents(accountant.balances[payment.account] ?? '0.00');
    const { balance, next: consequences } = settle(before, payment);
    const consequence = isKnown ? undefined : consequences[accountant.made];
    if (consequence) {
      step(`accountant ${at} makes ${describe(consequence)}`, (next) => {
        append(next, consequence);
        next.accountants[at].made += 1;
      });
    } else {
      step(`accountant ${at} ${isKnown ? 'skips' : 'applies'} ${describe(payment)}`, (next) => {
        const own = next.accountants[at];
        Object.assign(own, { position: own.position + 1, made: 0 });
        if (isKnown) return;
        own.known.push(identity);
        own.balances[payment.account] = decimal(balance);
      });
    }
  }
  if (state.crashes < MAX_CRASHES) {
    const crash = (name, own) =>
      step(
        `${name} crashes`,
        (next) => {
          own(next).made = 0;
          next.crashes += 1;
        },
        true,
      );
    if (state.paymentd.made > 0) crash('paymentd', (next) => next.paymentd);
    for (const [at, { made }] of state.accountants.entries())
      if (made > 0) crash(`accountant ${at}`, (next) => next.accountants[at]);
  }
  return steps;
}

/**
 * Checks a final state, and returns the violation if there is one. Bob must have received 0.50 once and paid 0.20,
 * unless a limit prevented it.
 */
function violationOf({ accountants }, minBalance) {
  const balances = Object.assign({}, ...accountants.map((accountant) => accountant.balances));
  const sum = Object.values(balances).reduce((total, balance) => total + cents(balance), 0n);
  if (sum > 0n) return 'money was made';
  if (sum < 0n) return 'money was lost';
  const minimum = minBalance === undefined ? undefined : cents(minBalance);
  if (minimum !== undefined && Object.values(balances).some((balance) => cents(balance) < minimum))
    return 'an account is below its limit';
  const { Alice = '0.00', Bob = '0.00', Carol = '0.00' } = balances;
  const isRight = minBalance === undefined ? Alice === '-0.30' && Bob === '0.30' : true;
  return isRight && Carol === '0.00' ? undefined : 'a request was not done as it was first said';
}

function describe({ account, direction, amount, request_id }) {
  return `${direction === 'outgoing' ? '-' : '+'}${amount} for ${account} (request ${request_id})`;
}

function report(name, { states, faults }) {
  console.log(`${name}: ${states} states, ${faults.size === 0 ? 'no fault' : [...faults.keys()].join(', ')}`);
  for (const [fault, path] of faults) console.log([`  ${fault}:`, ...path].join('\n    '));
}

if (import.meta.url === pathToFileURL(process.argv[1]).href) {
  report('this example', explore(OURS));
  report('this example with -min-balance=0.00', explore(OURS, '0.00'));
  report('this example with -min-balance=-0.50', explore(OURS, '-0.50'));
  report('the original', explore(ORIGINAL));
}
