import { useEffect, useRef } from 'preact/hooks';
import uPlot from 'uplot';
import 'uplot/dist/uPlot.min.css';

export interface Line {
  readonly name: string;
  /** One value per timestamp. Null leaves a gap. */
  readonly values: readonly (number | null)[];
}

interface ChartProps {
  readonly title: string;
  /** Seconds since the Unix epoch. */
  readonly times: readonly number[];
  readonly lines: readonly Line[];
  readonly format?: (value: number) => string;
  readonly isStepped?: boolean;
  /** Number of gaps in the data, which is announced to screen readers. */
  readonly gaps?: number;
}

const HEIGHT = 160;
/** Number of line colours defined in style.css, as `--line-1` and so on. */
const COLOURS = 6;

export function Chart({ title, times, lines, format = String, isStepped = false, gaps = 0 }: ChartProps) {
  const container = useRef<HTMLDivElement>(null);
  const plot = useRef<uPlot>(null);
  const names = lines.map(({ name }) => name).join('\n');
  useEffect(() => {
    const element = container.current!;
    const color = (name: string): string => getComputedStyle(element).getPropertyValue(name);
    const axis = { stroke: () => color('--text'), grid: { stroke: () => color('--line') } };
    const paths = isStepped ? { paths: uPlot.paths.stepped!({ align: 1 }) } : {};
    const instance = new uPlot(
      {
        width: element.clientWidth,
        height: HEIGHT,
        legend: { show: false },
        cursor: { show: false },
        axes: [axis, { ...axis, size: 70, values: (_, ticks) => ticks.map(format) }],
        series: [{}, ...lines.map((_, i) => ({ stroke: () => color(colourOf(i)), width: 2, ...paths }))],
      },
      [[], ...lines.map(() => [])],
      element,
    );
    plot.current = instance;
    const resizeObserver = new ResizeObserver(() => instance.setSize({ width: element.clientWidth, height: HEIGHT }));
    resizeObserver.observe(element);
    return () => {
      resizeObserver.disconnect();
      instance.destroy();
    };
  }, [names]);
  useEffect(() => plot.current?.setData([[...times], ...lines.map(({ values }) => [...values])]), [times, lines]);
  const latest = lines.map(({ name, values }) => {
    const last = values.at(-1) ?? null;
    return { name, text: last === null ? 'no value' : format(last) };
  });
  const summary = latest.map(({ name, text }) => (name === '' ? text : `${name} ${text}`)).join(', ');
  return (
    <figure>
      <figcaption>
        {title}:{' '}
        {latest.map(({ name, text }, i) => (
          <span key={name} class="legend">
            {lines.length > 1 && <span class="swatch" style={`background: var(${colourOf(i)})`} />}
            {name} <strong>{text}</strong>
          </span>
        ))}
      </figcaption>
      <div
        ref={container}
        role="img"
        aria-label={`${title}, now ${summary}${gaps === 0 ? '' : `, interrupted ${gaps === 1 ? 'once' : `${gaps} times`}`}`}
      />
    </figure>
  );
}

function colourOf(line: number): string {
  return `--line-${(line % COLOURS) + 1}`;
}
