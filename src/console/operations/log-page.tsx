import { useEffect, useRef, useState } from 'preact/hooks';
import { clusterState } from '../api/cluster-monitor';
import { apiPath, events } from '../api/http';
import { useStore } from '../api/store';
import { useDataVersion } from '../api/use-loaded';
import { formatCount, sentenceCase } from '../format/text';
import { useRoute } from '../shell/router';
import { SelectFilter } from '../ui/fields';
import { Card, Page } from '../ui/layout';
import { Empty, ErrorState, Loading } from '../ui/states';
import { type Column, Table } from '../ui/table';
import { Badge, Time } from '../ui/values';
import { nextOffsetOf } from './health';
import { describeRecord, type LogRecord, recordTitle } from './record-text';

const MAX_RECORDS = 200;
const INITIAL_RECORDS = 50;
const RECONNECT_MS = 1_000;

/** Titles for results that are neither `ok` nor a refusal. */
const NEUTRAL_RESULTS: Readonly<Record<string, string>> = { record_unused: 'Unused', transfer_under_way: 'Started' };

function Result({ outcome }: LogRecord) {
  if (!outcome) return null;
  if (outcome.result === 'ok') return <Badge tone="good">OK</Badge>;
  const neutralLabel = NEUTRAL_RESULTS[outcome.result];
  return <Badge tone={neutralLabel ? 'neutral' : 'bad'}>{neutralLabel ?? sentenceCase(outcome.result)}</Badge>;
}

function Content({ record }: { record: LogRecord }) {
  return (
    <small class="pairs">
      {describeRecord(record).map(([name, value], i) => (
        <span key={i}>
          {name} <b>{value}</b>
        </span>
      ))}
    </small>
  );
}

const COLUMNS: readonly Column<LogRecord>[] = [
  { title: 'Offset', isOptional: true, cell: ({ offset }) => <span class="amount">{formatCount(offset)}</span> },
  {
    title: 'Record',
    cell: (record) => (
      <>
        <strong>{recordTitle(record)}</strong>
        <Content record={record} />
      </>
    ),
  },
  {
    title: 'Time',
    isOptional: true,
    cell: ({ timestamp }) => (
      <span class="muted">
        <Time micros={timestamp} withSeconds />
      </span>
    ),
  },
  { title: 'Result', isNumber: true, cell: (record) => <Result {...record} /> },
];

/**
 * Shows the newest records of a partition as they arrive. Without `nextOffset`, shows only records that arrive from now
 * on.
 */
function Records({ partition, nextOffset }: { partition: number; nextOffset: number | undefined }) {
  const [records, setRecords] = useState<readonly LogRecord[]>([]);
  const [error, setError] = useState<Error>();
  const nextOffsetRef = useRef(nextOffset && Math.max(0, nextOffset - INITIAL_RECORDS));
  useEffect(() => {
    const unmountController = new AbortController();
    const { signal } = unmountController;
    const streamRecords = async (): Promise<void> => {
      for await (const { event, data } of events(
        apiPath(['records', 'events'], { partition, from: nextOffsetRef.current }),
        signal,
      )) {
        if (event !== 'record') continue;
        const record = JSON.parse(data) as LogRecord;
        nextOffsetRef.current = record.offset + 1;
        setError(undefined);
        setRecords((before) => [record, ...before].slice(0, MAX_RECORDS));
      }
    };
    const run = async (): Promise<void> => {
      while (!signal.aborted) {
        await streamRecords().catch((reason: Error) => signal.aborted || setError(reason));
        await new Promise((resolve) => setTimeout(resolve, RECONNECT_MS));
      }
    };
    void run();
    return () => unmountController.abort();
  }, [useDataVersion()]);
  return (
    <>
      {error && <ErrorState error={error} />}
      <Table
        label="Records, newest first"
        columns={COLUMNS}
        rows={records}
        emptyState={!error && <Empty title="Waiting for records" />}
      />
    </>
  );
}

export function LogPage() {
  const state = useStore(clusterState);
  const { cluster, error } = state;
  const partition = Number(useRoute().query['partition'] ?? 0);
  const nextOffset = nextOffsetOf(state, partition);
  const options = Array.from(
    { length: cluster?.ledger_partitions ?? 1 },
    (_, i) => [i === 0 ? '' : String(i), String(i)] as const,
  );
  return (
    <Page title="Log">
      {options.length > 1 && (
        <div class="filters compact">
          <SelectFilter label="Partition" name="partition" options={options} />
        </div>
      )}
      <Card>
        <Loading of={{ value: cluster, error: cluster ? undefined : error }}>
          {() => (
            <Records key={`${partition} ${nextOffset === undefined}`} partition={partition} nextOffset={nextOffset} />
          )}
        </Loading>
      </Card>
    </Page>
  );
}
