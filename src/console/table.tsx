import { type ComponentChildren } from 'preact';

interface TableProps {
  readonly caption: string;
  /** Column titles. A trailing `#` marks a numeric column. */
  readonly head: readonly string[];
  readonly rows: readonly (readonly ComponentChildren[])[];
  readonly empty?: string;
}

export function Table({ caption, head, rows, empty = 'Nothing yet.' }: TableProps) {
  const classOf = (column: number): string => (head[column]?.endsWith('#') ? 'number' : '');
  return (
    <div class="scroll">
      <table>
        <caption>{caption}</caption>
        <thead>
          <tr>
            {head.map((name, column) => (
              <th key={name} scope="col" class={classOf(column)}>
                {name.replace('#', '')}
              </th>
            ))}
          </tr>
        </thead>
        <tbody>
          {rows.map((row, at) => (
            <tr key={at}>
              {row.map((cell, column) => (
                <td key={column} class={classOf(column)}>
                  {cell ?? '–'}
                </td>
              ))}
            </tr>
          ))}
        </tbody>
      </table>
      {rows.length === 0 && <p>{empty}</p>}
    </div>
  );
}

/** @param micros microseconds since the Unix epoch */
export function Time({ micros }: { micros: number }) {
  const date = new Date(micros / 1_000);
  return <time dateTime={date.toISOString()}>{date.toLocaleString()}</time>;
}

export function Size({ bytes }: { bytes: number }) {
  const unit = Math.min(3, Math.floor(Math.log2(Math.max(1, bytes)) / 10));
  return (
    <>
      {(bytes / 1_024 ** unit).toFixed(unit === 0 ? 0 : 1)} {['bytes', 'KiB', 'MiB', 'GiB'][unit]}
    </>
  );
}

export function AccountLink({ name }: { name: string }) {
  return name === '' ? <>–</> : <a href={`#/accounts/${encodeURIComponent(name)}`}>{name}</a>;
}

export function TransferLink({ id }: { id: string }) {
  return <a href={`#/transfers/${encodeURIComponent(id)}`}>{id}</a>;
}
