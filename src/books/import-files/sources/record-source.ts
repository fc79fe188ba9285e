import { type Readable } from 'node:stream';
import { type InputRecord, type RecordSource, RecordSplitter, splitRecords } from '../input-records';
import { type ReaderOptions } from '../row-reader';
import { JsonDocuments } from './json-documents';
import { NumberedRecords } from './numbered-records';

function recordSource({ format, records = 'lines', table }: ReaderOptions): RecordSource {
  if (records === 'documents') return new JsonDocuments();
  if (records === 'numbered') return new NumberedRecords();
  const hasQuotes = format === 'csv' && table?.hasQuotes !== false;
  return new RecordSplitter(hasQuotes, table?.layout.separator, records === 'sheet');
}

/** Yields the records of an input, one array for each read from the stream. */
export function recordsOf(input: Readable, options: ReaderOptions): AsyncGenerator<InputRecord[]> {
  return splitRecords(input, recordSource(options));
}
