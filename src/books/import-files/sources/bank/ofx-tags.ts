/**
 * Tokenizes OFX into tags. An XML parser cannot be used: version 1 is SGML without end tags for values, and many
 * version 2 files are not valid XML.
 */
import { type Readable } from 'node:stream';
import { BankFileError } from './bank-row';

const MAX_TAG_LENGTH = 1024 * 1024;
const ENTITIES: Readonly<Record<string, string>> = { amp: '&', lt: '<', gt: '>', quot: '"', apos: "'", nbsp: ' ' };
/** Matches a comment, a CDATA section or a tag. Any other `<` is treated as text. */
const TOKEN_PATTERN = /<!--.*?(?:-->|$)|<!\[CDATA\[(.*?)(?:\]\]>|$)|<(\/?[A-Za-z][\w.:-]*)(?:\s[^<>]*)?\/?>/gs;

export interface OfxTag {
  /** Tag name in upper case. The name of an end tag starts with a slash. */
  readonly name: string;
  readonly line: number;
  /** The text up to the next tag. */
  readonly value: string;
}

export async function* ofxTags(input: Readable): AsyncGenerator<OfxTag[]> {
  const decoder = new TextDecoder();
  let rest = { text: '', line: 1 };
  for await (const part of input as AsyncIterable<Buffer>) {
    const text = rest.text + decoder.decode(part, { stream: true });
    const tags = parseTags(text, rest.line);
    // Hold back the last tag, because its value may continue in the next part of the input.
    const lastTag = tags.pop();
    rest = lastTag ? { text: text.slice(lastTag.at), line: lastTag.line } : { text, line: rest.line };
    if (rest.text.length > MAX_TAG_LENGTH) throw new BankFileError(rest.line, 'a value has more than 1 MiB');
    yield tags;
  }
  yield parseTags(rest.text + decoder.decode(), rest.line);
}

function parseTags(text: string, firstLine: number): (OfxTag & { readonly at: number })[] {
  const tags: { name: string; line: number; value: string; at: number }[] = [];
  let line = firstLine;
  let nextLineBreak = text.indexOf('\n');
  let end = 0;
  for (const { 0: whole, 1: data = '', 2: name, index } of text.matchAll(TOKEN_PATTERN)) {
    const currentTag = tags.at(-1);
    if (currentTag) currentTag.value += decodeEntities(text.slice(end, index)) + data;
    end = index + whole.length;
    for (; nextLineBreak >= 0 && nextLineBreak < index; nextLineBreak = text.indexOf('\n', nextLineBreak + 1)) line++;
    if (name !== undefined) tags.push({ name: name.toUpperCase(), line, value: '', at: index });
  }
  for (const tag of tags) tag.value = tag.value.trim();
  return tags;
}

function decodeEntities(text: string): string {
  return text.replace(
    /&(?:#(\d{1,6})|#x([\da-f]{1,5})|(amp|lt|gt|quot|apos|nbsp));/gi,
    (_, ...groups: (string | undefined)[]) => {
      const [decimal, hex = '', name] = groups;
      if (name !== undefined) return ENTITIES[name.toLowerCase()] ?? '';
      return String.fromCodePoint(decimal === undefined ? parseInt(hex, 16) : Number(decimal));
    },
  );
}
