/** Converts the reports of all ledgers to the chosen one, at rates that the user types. */
import { type Parameters } from '../api/http';
import { type Report } from '../api/types';
import { type Route, setQuery, useRoute } from '../shell/router';
import { Filter } from '../ui/fields';

export interface Conversion {
  /** The parameters of the API, which replace `ledger`. */
  readonly parameters: Parameters;
  readonly ledgers: readonly string[];
}

/** A rate's parameter names both ledgers, so that the rate is not applied after the user has chosen another base. */
const rateParameter = (ledger: string, base: string): string => `${ledger}/${base}`;

const leftOutBy = (query: Route['query']): string[] => query['without']?.split(',') ?? [];

/** Returns undefined if the page shows a single ledger. */
export function conversionOf(query: Route['query'], base: string, codes: readonly string[]): Conversion | undefined {
  if (query['convert'] !== 'true') return undefined;
  const ledgers = codes.filter((code) => code === base || !leftOutBy(query).includes(code));
  const rates = ledgers.flatMap((code) => {
    const rate = query[rateParameter(code, base)];
    return rate ? [`${code}:${rate}`] : [];
  });
  return { ledgers, parameters: { base, rates, ledgers: ledgers.length < codes.length ? ledgers : [] } };
}

export function ConversionChoice({ base, codes }: { base: string; codes: readonly string[] }) {
  const { query } = useRoute();
  const isConverted = query['convert'] === 'true';
  const leftOut = leftOutBy(query);
  const toggle = (code: string): void =>
    setQuery({ without: (leftOut.includes(code) ? leftOut.filter((one) => one !== code) : [...leftOut, code]).join() });
  // The rates hold only for this base, so a link must not fall back to the ledger that its reader chose last.
  const toggleConversion = (): void => setQuery({ convert: isConverted ? '' : 'true', ledger: base });
  if (codes.length < 2 && !isConverted) return null;
  return (
    <>
      <label class="check">
        <input type="checkbox" checked={isConverted} onChange={toggleConversion} /> Include the other ledgers, converted
        to {base}
      </label>
      {isConverted && (
        <div class="rates" role="group" aria-label="Rates">
          {codes
            .filter((code) => code !== base)
            .map((code) => (
              <div key={rateParameter(code, base)}>
                <Filter label={`1 ${code} in ${base}`} name={rateParameter(code, base)} placeholder="Rate" />
                <label class="check">
                  <input type="checkbox" checked={leftOut.includes(code)} onChange={() => toggle(code)} /> Leave out{' '}
                  {code}
                </label>
              </div>
            ))}
        </div>
      )}
    </>
  );
}

/** Names the rates that the node has applied, so that a printed report can be checked. */
export function AppliedRates({ report: { conversion }, leftOut }: { report: Report; leftOut: readonly string[] }) {
  if (!conversion) return null;
  const { base, rates } = conversion;
  const texts = rates
    .filter(({ ledger }) => ledger !== base)
    .map(({ ledger, rate }) => `1 ${ledger} = ${rate} ${base}`);
  return (
    <p class="card-note">
      {texts.length > 0 ? `Converted at ${texts.join(', ')}.` : 'No other ledger was converted.'}
      {leftOut.length > 0 && ` The report leaves out ${leftOut.join(', ')}.`}
    </p>
  );
}
