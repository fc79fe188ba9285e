import { useEffect, useRef, useState } from 'preact/hooks';
import { type CallError, events, type Json } from './api';
import { ErrorAlert } from './loading';
import { useCurrentNode } from './node';
import { Table, Time } from './table';

const MAX_RECORDS = 200;
const INITIAL_RECORDS = 50;
/** Delay before reconnecting after the event stream has ended. */
const RECONNECT_MS = 1_000;

interface LogRecord {
  readonly offset: number;
  readonly timestamp: number;
  readonly command?: string;
  readonly fields?: Json;
  readonly outcome?: { readonly result: string };
  readonly value?: string;
}

/** Shows the newest records as they arrive. */
export function Log({ nextOffset }: { nextOffset: number }) {
  const [records, setRecords] = useState<readonly LogRecord[]>([]);
  const [error, setError] = useState<CallError>();
  const [reloadCount, setReloadCount] = useState(0);
  const node = useCurrentNode();
  const next = useRef(Math.max(0, nextOffset - INITIAL_RECORDS));
  useEffect(() => {
    const unmounted = new AbortController();
    let timer: number | undefined;
    const follow = async (): Promise<void> => {
      for await (const { event, data } of events(`/api/v1/records/events?from=${next.current}`, unmounted.signal)) {
        if (event !== 'record') continue;
        const record = JSON.parse(data) as LogRecord;
        next.current = record.offset + 1;
        setError(undefined);
        setRecords((before) => [record, ...before].slice(0, MAX_RECORDS));
      }
    };
    const run = (): void => {
      const failed = (reason: CallError): void => {
        if (!unmounted.signal.aborted) setError(reason);
      };
      void follow()
        .catch(failed)
        .then(() => {
          if (!unmounted.signal.aborted) timer = window.setTimeout(run, RECONNECT_MS);
        });
    };
    run();
    return () => {
      unmounted.abort();
      clearTimeout(timer);
    };
  }, [reloadCount, node]);
  return (
    <>
      <h1>Log</h1>
      <ErrorAlert error={error} retry={() => setReloadCount(reloadCount + 1)} />
      <Table
        caption="Records, newest first"
        head={['Offset#', 'Time', 'What', 'Result', 'Content']}
        rows={records.map((record) => [
          record.offset,
          <Time micros={record.timestamp} />,
          record.command ?? 'value',
          record.outcome?.result,
          <code>{contentOf(record)}</code>,
        ])}
      />
    </>
  );
}

/** Formats the content of a record, omitting fields that are empty, zero or false. */
function contentOf({ fields, value }: LogRecord): string {
  if (!fields) return value ?? 'bytes';
  const nonEmpty = Object.entries(fields).filter(([, field]) => !['', '0', 0, false].includes(field as string));
  return nonEmpty
    .map(([name, field]) => `${name} ${typeof field === 'string' ? field : JSON.stringify(field)}`)
    .join(', ');
}
