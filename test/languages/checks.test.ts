import { testUnless } from '../support/optional-tests';
import { runProgram } from '../support/run-program';
import { CLIENTS_SCRIPT, MISSING_GO, MISSING_PYTHON } from './toolchains';

testUnless(MISSING_PYTHON, 'the Python client passes ruff, mypy and its unit tests', () =>
  runProgram(CLIENTS_SCRIPT, ['check-python']),
);

testUnless(MISSING_GO, 'the Go client passes gofmt, go vet and its unit tests', () =>
  runProgram(CLIENTS_SCRIPT, ['check-go']),
);
