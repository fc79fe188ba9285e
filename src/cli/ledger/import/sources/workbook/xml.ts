import { type Readable } from 'node:stream';
import { SaxesParser } from 'saxes';

/** Is told what an XML document has, in order. Names come without their prefixes. */
export interface XmlVisitor {
  open(name: string, attributes: Readonly<Record<string, string>>, line: number): void;
  text?(text: string): void;
  close?(name: string): void;
}

/** Reads a document piece by piece; yields after each, so that the visitor can be emptied. Throws at what isn't XML. */
export async function* visitXml(document: Readable, visitor: XmlVisitor): AsyncGenerator<void> {
  const parser = new SaxesParser({ position: false, xmlns: false } as const);
  parser.on('error', (error) => {
    throw new Error(`line ${parser.line}: ${error.message}`, { cause: error });
  });
  parser.on('opentag', ({ name, attributes }) => visitor.open(withoutPrefix(name), attributes, parser.line));
  parser.on('text', (text) => visitor.text?.(text));
  parser.on('cdata', (text) => visitor.text?.(text));
  parser.on('closetag', ({ name }) => visitor.close?.(withoutPrefix(name)));
  const decoder = new TextDecoder('utf-8', { fatal: true });
  for await (const part of document as AsyncIterable<Buffer>) {
    parser.write(decoder.decode(part, { stream: true }));
    yield;
  }
  parser.write(decoder.decode()).close();
}

/** For documents that are small. */
export async function readXml(document: Readable, visitor: XmlVisitor): Promise<void> {
  const pieces = visitXml(document, visitor);
  while ((await pieces.next()).done !== true);
}

function withoutPrefix(name: string): string {
  return name.slice(name.indexOf(':') + 1);
}
