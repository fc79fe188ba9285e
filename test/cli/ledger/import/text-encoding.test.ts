import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { openText } from '../../../../src/books/import-files/import-input';

const folder = mkdtempSync(join(tmpdir(), 'ledger-encoding-'));
afterAll(() => rmSync(folder, { recursive: true }));

async function read(bytes: Buffer, encoding?: string, isSheet = false): Promise<string> {
  const path = join(folder, 'input');
  writeFileSync(path, bytes);
  return (await buffer((await openText(path, encoding, isSheet)).open().stream)).toString();
}

const TEXT = 'Müller 5 €';
const windows = (head = ''): Buffer => Buffer.from(`${head}M\xfcller 5 \x80`, 'latin1');
const xml = (encoding: string): string => `<?xml version="1.0" encoding="${encoding}"?>\n`;
const ofx = (encoding: string, charset: string): string => `OFXHEADER:100\nENCODING:${encoding}\nCHARSET:${charset}\n`;

test.each<[string, Buffer, string?]>([
  ['the option', windows(), 'windows-1252'],
  ['the option for UTF-16', Buffer.from(TEXT, 'utf16le').swap16(), 'utf-16be'],
  ['a mark of UTF-16', Buffer.from(`\ufeff${TEXT}`, 'utf16le').swap16()],
  ['a mark, despite the option', Buffer.from(`\ufeff${TEXT}`), 'windows-1252'],
  ['an XML declaration', windows(xml('Windows-1252'))],
  ['an OFX header', windows(ofx('USASCII', '1252'))],
  ['an OFX header of UTF-8', Buffer.from(ofx('UTF-8', '1252') + TEXT)],
  ['an OFX header without a character set', Buffer.from(ofx('USASCII', 'NONE') + TEXT)],
  ['a declaration of ASCII', Buffer.from(xml('US-ASCII') + TEXT)],
  ['a header with a code page of DOS', Buffer.from(ofx('USASCII', '850') + TEXT)],
  ['a declaration that cannot be true', Buffer.from(xml('UTF-16') + TEXT)],
  ['the option, despite a declaration', Buffer.from(xml('ISO-8859-1') + TEXT), 'utf-8'],
])('the encoding follows from %s', async (_, bytes, encoding = undefined) => {
  expect((await read(bytes, encoding)).slice(-TEXT.length)).toBe(TEXT);
});

test.each<[string, Buffer, RegExp, string?]>([
  ['common umlauts', Buffer.from('name\nMüller\n', 'latin1'), /line 2 is not UTF-8; .*--encoding .* says "Müller"/],
  ['a late byte', windows('a,b\n'.repeat(100_000)), /line 100001 is not UTF-8; .*--encoding/, 'utf-8'],
  ['half a character', Buffer.from(TEXT).subarray(0, -1), /line 1 is not UTF-8; .*--encoding/],
  ['a lone surrogate', Buffer.from('\ufeffa\n\ud800b', 'utf16le'), /line 2 is not UTF-16LE; .*--encoding/],
  ['UTF-16 without a mark', Buffer.from('id,to', 'utf16le'), /zero bytes.*--encoding utf-16le/],
  ['UTF-8 that declares a code page', Buffer.from(ofx('USASCII', '1252') + TEXT), /add --encoding utf-8$/],
  ['UTF-8 and the option for a code page', Buffer.from(TEXT), /valid UTF-8; add --encoding utf-8$/, 'windows-1252'],
  ['another code page than the option names', windows('a\n'), /line 2 is not ISO-8859-2/, 'iso-8859-2'],
  ['a syllable that only Windows has', Buffer.from([0x61, 0x8c, 0x63]), /line 1 is not EUC-KR/, 'euc-kr'],
  ['an unknown declaration', windows(xml('ISO-2022-XY')), /"ISO-2022-XY" is unknown: use --encoding/],
  ['text in a code page of DOS', windows(xml('IBM437')), /line 2 is not UTF-8; .*--encoding/],
  ['a bad byte after line ends of CR', windows('a,b\r'.repeat(20)), /line 21 is not UTF-8/],
])('a file with %s is refused', async (_, bytes, message, encoding = undefined) => {
  await expect(read(bytes, encoding)).rejects.toThrow(message);
});

test('the option does not garble a converted sheet', async () => {
  expect(await read(Buffer.from(TEXT), 'windows-1252', true)).toBe(TEXT);
});

test("the mark of UTF-8 stays in the stream, whose hash an import's state file has", async () => {
  expect(await read(Buffer.from(`\ufeff${TEXT}`))).toBe(`\ufeff${TEXT}`);
});
