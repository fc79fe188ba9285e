/** Writes a statement as CAMT.053, MT940 and OFX. */
import { decimal, type Payment, type Statement } from './random-statement';

export function xmlText(text: string): string {
  return text.replaceAll('&', '&amp;').replaceAll('<', '&lt;');
}

export function camt({ opening, closing, payments }: Statement, version: 2 | 8): string {
  const amount = (cents: number): string =>
    `<Amt Ccy="USD">${decimal(Math.abs(cents))}</Amt><CdtDbtInd>${cents < 0 ? 'DBIT' : 'CRDT'}</CdtDbtInd>`;
  const balance = (type: string, cents: number): string =>
    `<Bal><Tp><CdOrPrtry><Cd>${type}</Cd></CdOrPrtry></Tp>${amount(cents)}</Bal>`;
  const entry = ({ gross, isBooked, day, text }: Payment): string => {
    const status = isBooked ? 'BOOK' : 'PDNG';
    const details = `<TxDtls>${amount(7)}<RmtInf><Ustrd>${xmlText(text)}</Ustrd></RmtInf></TxDtls>`;
    const state = `<Sts>${version === 2 ? status : `<Cd>${status}</Cd>`}</Sts><BookgDt><Dt>${day}</Dt></BookgDt>`;
    return `<Ntry>${amount(gross)}${state}<NtryDtls>${details}</NtryDtls></Ntry>`;
  };
  return [
    '<?xml version="1.0" encoding="UTF-8"?>',
    `<Document xmlns="urn:iso:std:iso:20022:tech:xsd:camt.053.001.0${version}"><BkToCstmrStmt><Stmt>`,
    '<Acct><Id><IBAN>DE01</IBAN></Id><Ccy>USD</Ccy></Acct>',
    balance(version === 2 ? 'PRCD' : 'OPBD', opening),
    balance('CLBD', closing),
    balance('CLAV', 1),
    ...payments.map(entry),
    '</Stmt></BkToCstmrStmt></Document>',
  ].join('\n');
}

export function mt940({ opening, closing, payments }: Statement, hasEnvelope: boolean): string {
  const balance = (cents: number): string => `${cents < 0 ? 'D' : 'C'}250301USD${decimal(Math.abs(cents), ',')}`;
  const entry = ({ gross, day, text }: Payment): string[] => {
    const date = day.slice(2).replaceAll('-', '');
    const marks = gross % 5 === 0 ? ['RD', 'RC'] : ['C', 'D'];
    const amount = `${marks[gross < 0 ? 1 : 0]}${decimal(Math.abs(gross), ',')}`;
    return [`:61:${date}${date.slice(2)}${amount}NTRFNONREF`, `:86:${hasEnvelope ? '' : '166?00SEPA?20'}${text}`];
  };
  const head = [':20:START', ':25:DE01', ':28C:1/1', `:60F:${balance(opening)}`];
  const lines = [...head, ...payments.flatMap(entry), `:62F:${balance(closing)}`];
  return (hasEnvelope ? ['{1:F01BANK}{2:O940BANK}{4:', ...lines, '-}'] : [...lines, '-']).join('\r\n');
}

export function ofx({ closing, payments }: Statement, version: 1 | 2): string {
  const value = (name: string, text: string): string => `<${name}>${xmlText(text)}${version === 2 ? `</${name}>` : ''}`;
  const entry = ({ id, gross, day, text }: Payment): string =>
    `<STMTTRN>${value('TRNTYPE', gross < 0 ? 'DEBIT' : 'CREDIT')}` +
    value('DTPOSTED', `${day.replaceAll('-', '')}120000.000[-5:EST]`) +
    `${value('TRNAMT', decimal(gross))}${value('FITID', id)}${value('NAME', text)}</STMTTRN>`;
  return [
    version === 1 ? 'OFXHEADER:100\nDATA:OFXSGML\nCHARSET:1252\n' : '<?xml version="1.0"?>\n<?OFX OFXHEADER="200"?>',
    `<OFX><BANKMSGSRSV1><STMTTRNRS><STMTRS>${value('CURDEF', 'USD')}`,
    `<BANKACCTFROM>${value('ACCTID', '01')}</BANKACCTFROM><BANKTRANLIST>`,
    ...payments.map(entry),
    `</BANKTRANLIST><LEDGERBAL>${value('BALAMT', decimal(closing))}</LEDGERBAL>`,
    '</STMTRS></STMTTRNRS></BANKMSGSRSV1></OFX>',
  ].join('\n');
}
