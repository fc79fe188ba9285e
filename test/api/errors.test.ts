import { status } from '@grpc/grpc-js';
import { ApiError, toApiError, errorForResult, HTTP_STATUS, invalid, refusalInfo } from '../../src/service/errors';
import { NodeError } from '../../src/errors/node-error';
import {
  ResultCode,
  resultInfo,
  VALIDATION_ERRORS,
  type ValidationErrorName,
} from '../../src/ledger/commands/result-codes';
import { type ErrorCode } from '../../src/errors/reason-table';
import { isReason, REASON_SECTIONS, reasonNames } from '../../src/errors/catalogue';

const unexpected = (): never => {
  throw new Error('Nothing here is unforeseen.');
};

describe('every API reports an error under the same name', () => {
  /** The table of docs/api-grpc.md: result, gRPC code, HTTP status. */
  test.each<[ResultCode, number, number]>([
    [ResultCode.ACCOUNTS_MUST_BE_DIFFERENT, status.INVALID_ARGUMENT, 400],
    [ResultCode.AMOUNT_PRECISION, status.INVALID_ARGUMENT, 400],
    [ResultCode.MALFORMED_RECORD, status.INVALID_ARGUMENT, 400],
    [ResultCode.EXISTS_WITH_DIFFERENT_AMOUNT, status.ALREADY_EXISTS, 409],
    [ResultCode.DEBIT_ACCOUNT_NOT_FOUND, status.NOT_FOUND, 422],
    [ResultCode.CREDIT_ACCOUNT_NOT_FOUND, status.NOT_FOUND, 422],
    [ResultCode.LEDGER_NOT_FOUND, status.NOT_FOUND, 422],
    [ResultCode.INSUFFICIENT_FUNDS, status.FAILED_PRECONDITION, 422],
    [ResultCode.EXCEEDS_MAX_BALANCE, status.FAILED_PRECONDITION, 422],
    [ResultCode.DEBIT_ACCOUNT_CLOSED, status.FAILED_PRECONDITION, 422],
    [ResultCode.CREDIT_ACCOUNT_CLOSED, status.FAILED_PRECONDITION, 422],
    [ResultCode.ACCOUNTS_MUST_HAVE_THE_SAME_LEDGER, status.FAILED_PRECONDITION, 422],
    [ResultCode.OVERFLOW, status.FAILED_PRECONDITION, 422],
  ])('result %i', (code, grpc, http) => {
    const problem = errorForResult(resultInfo(code));
    expect([problem.grpcStatus, problem.httpStatus, problem.reason]).toEqual([grpc, http, ResultCode[code]]);
  });

  test('every validation error is a client error', () => {
    for (const error of Object.keys(VALIDATION_ERRORS) as ValidationErrorName[]) {
      const problem = errorForResult(refusalInfo(error), 'field');
      expect([problem.grpcStatus, problem.httpStatus]).toEqual([status.INVALID_ARGUMENT, 400]);
      expect(problem.fieldViolations).toEqual([{ field: 'field', description: problem.message }]);
    }
  });

  test.each<[ErrorCode, number, boolean]>([
    ['UNAVAILABLE', 503, true],
    ['RESOURCE_EXHAUSTED', 429, true],
    ['DEADLINE_EXCEEDED', 504, false],
    ['FAILED_PRECONDITION', 422, false],
    ['INVALID_ARGUMENT', 400, false],
    ['OUT_OF_RANGE', 400, false],
    ['NOT_FOUND', 404, false],
  ])('the node error %s is HTTP %i; retryable: %s', (code, http, retry) => {
    const problem = toApiError(new NodeError('NO_LEADER', 'Because.', { code }), 'here', unexpected);
    expect([problem.grpcStatus, problem.httpStatus, problem.retryAfterMs !== undefined]).toEqual([
      status[code],
      http,
      retry,
    ]);
  });
});

test('a refusal from the node names the offending field, if there is one', () => {
  const refused = new NodeError('TOKEN_INVALID', 'Because.', { field: 'consistency.token' });
  expect(toApiError(refused, 'here', unexpected).fieldViolations).toEqual([
    { field: 'consistency.token', description: 'Because.' },
  ]);
});

test('ok is not an error', () => {
  expect(() => errorForResult(resultInfo(ResultCode.OK))).toThrow('must not be returned as an error');
});

test('an unexpected error is INTERNAL, hides its details and is reported', () => {
  const reported: unknown[] = [];
  const problem = toApiError(new TypeError('secret'), 'Produce', (error, where) => reported.push(error, where));
  expect([problem.code, problem.httpStatus, problem.message]).toEqual([
    'INTERNAL',
    HTTP_STATUS.INTERNAL,
    expect.not.stringContaining('secret'),
  ]);
  expect(reported).toEqual([new TypeError('secret'), 'Produce']);
});

test('a message fits a header: bounded, and without unpaired surrogates', () => {
  const problem = new ApiError('NOT_FOUND', `\ud800${'x'.repeat(10_000)}`);
  expect(problem.message).toHaveLength(513);
  expect(() => encodeURI(problem.message)).not.toThrow();
  expect(invalid('f', 'JSON_INVALID', 'why')).toMatchObject({ fieldViolations: [{ field: 'f', description: 'why' }] });
});

test('an error takes its gRPC code from the catalogue, and other reasons do not compile', () => {
  expect(new NodeError('DISK_FULL', 'Full.').code).toBe('RESOURCE_EXHAUSTED');
  expect(new ApiError('STREAM_EXISTS', 'Taken.').httpStatus).toBe(409);
  const acceptsAnyText: string extends NodeError['reason'] | ApiError['reason'] ? true : false = false;
  expect([acceptsAnyText, isReason('NO_SUCH_REASON'), isReason('CLIENT_CLOSED')]).toEqual([false, false, false]);
});

test('no reason is defined in two sections of the catalogue', () => {
  expect(Object.values(REASON_SECTIONS).flatMap((section) => Object.keys(section))).toEqual(reasonNames());
});
