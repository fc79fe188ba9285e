import { type Readable } from 'node:stream';
import { SaxesParser } from 'saxes';

/** Receives the elements and text of an XML document in order. Element names have no namespace prefix. */
export interface XmlVisitor {
  open(name: string, attributes: Readonly<Record<string, string>>, line: number): void;
  text?(text: string): void;
  close?(name: string): void;
}

/**
 * Parses a document incrementally, and yields after each chunk so that the caller can drain the visitor. Throws on
 * malformed XML.
 */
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

/** Parses a whole document in one call. Use this only for small documents. */
export async function readXml(document: Readable, visitor: XmlVisitor): Promise<void> {
  await Array.fromAsync(visitXml(document, visitor));
}

function withoutPrefix(name: string): string {
  return name.slice(name.indexOf(':') + 1);
}
