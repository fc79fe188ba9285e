import { useEffect, useRef, useState } from 'preact/hooks';
import uPlot from 'uplot';
import 'uplot/dist/uPlot.min.css';
import { countWithNoun } from '../format/text';
import { DAY_MS, formatClock, formatDate, formatDay, formatTime, utcDayOf } from '../format/time';
import { shownZone } from '../format/time-zone';

export interface Series {
  readonly name: string;
  /** One value for each time. Null leaves a gap. Money stays text, and becomes a number only to be drawn. */
  readonly values: readonly (number | string | null)[];
}

interface ChartProps {
  readonly label: string;
  /** Milliseconds since the Unix epoch, in ascending order. */
  readonly times: readonly number[];
  readonly series: readonly Series[];
  /** Formats a value for display: the value under the pointer, or otherwise the last value. */
  readonly format: (value: string) => string;
  /** The shape of the chart. Each bar stands for a whole day, which is given as its midnight in UTC. */
  readonly shape?: 'line' | 'area' | 'steps' | 'bars';
  readonly height?: number;
}

/** The number of colours in base.css, which are named `--series-1` and so on. */
const COLOUR_COUNT = 5;
const COMPACT_FORMAT = new Intl.NumberFormat('en', { notation: 'compact', maximumSignificantDigits: 4 });

function colourOf(index: number): string {
  return `--series-${(index % COLOUR_COUNT) + 1}`;
}

function timeTicks(_: uPlot, ticks: number[], _axis: number, _space: number, stepMs: number): string[] {
  return ticks.map((ms) => (stepMs >= DAY_MS ? formatDate(ms).slice(0, -5) : formatClock(ms, stepMs < 60_000)));
}

function dayTicks(_: uPlot, ticks: number[]): string[] {
  return ticks.map((ms) => formatDay(utcDayOf(ms)).slice(0, -5));
}

/**
 * Returns the indexes of the values that have a gap on both sides. No line can be drawn through such a value, so it is
 * drawn as a point.
 */
function isolatedPoints({ data }: uPlot, series: number): number[] {
  const values = Array.from(data[series] ?? []);
  const isGap = (i: number): boolean => (values[i] ?? null) === null;
  return values.flatMap((_, i) => (!isGap(i) && isGap(i - 1) && isGap(i + 1) ? i : []));
}

function optionsOf(element: HTMLElement, { series, shape = 'line', height = 200 }: ChartProps): uPlot.Options {
  const style = getComputedStyle(element);
  const colourGetter = (name: string) => (): string => style.getPropertyValue(name);
  const axis = { stroke: colourGetter('--muted'), font: `11px ${style.fontFamily}`, ticks: { show: false } };
  const styleByShape = {
    line: { width: 1.5 },
    area: { width: 2, fill: colourGetter('--area') },
    steps: { width: 2, paths: uPlot.paths.stepped!({ align: 1 }), fill: colourGetter('--area') },
    bars: { width: 0, paths: uPlot.paths.bars!({ size: [0.7, 40], radius: 0.15 }), fill: colourGetter('--series-1') },
  };
  const margin = shape === 'bars' ? DAY_MS / 2 : 0;
  return {
    width: element.clientWidth,
    height,
    ms: 1,
    tzDate: (ms) => uPlot.tzDate(new Date(ms), shape === 'bars' ? 'UTC' : shownZone()),
    padding: [10, 22, 0, 0],
    legend: { show: false },
    cursor: { y: false, drag: { x: false, y: false }, points: { show: false } },
    scales: {
      x: { range: (_, min, max) => [min - margin, max + margin] },
      y: {
        range: (_, min, max) => (min || max ? uPlot.rangeNum(Math.min(0, min), Math.max(0, max), 0.1, true) : [0, 1]),
      },
    },
    axes: [
      { ...axis, grid: { show: false }, space: 80, gap: 10, size: 28, values: shape === 'bars' ? dayTicks : timeTicks },
      {
        ...axis,
        grid: { stroke: colourGetter('--line'), width: 1 },
        space: 36,
        size: 52,
        values: (_, ticks) => ticks.map((tick) => COMPACT_FORMAT.format(tick)),
      },
    ],
    series: [
      {},
      ...series.map((_, i) => ({
        stroke: colourGetter(colourOf(i)),
        points: { show: false, size: 4, filter: isolatedPoints },
        ...styleByShape[shape],
      })),
    ],
  };
}

/** Counts the gaps between values. The time before the first value and after the last value does not count as a gap. */
function countGaps({ values }: Series): number {
  const segmentCount = values.filter((value, i) => value !== null && (values[i - 1] ?? null) === null).length;
  return Math.max(0, segmentCount - 1);
}

/**
 * Returns the index of the newest sample to show. Nodes take their samples at different moments, so a series may be
 * missing just its last value. In that case the previous index is used.
 */
function newestIndex(series: readonly Series[]): number {
  const lastValueIndexes = series.map(({ values }) => values.findLastIndex((value) => value !== null));
  const highestIndex = Math.max(0, ...lastValueIndexes);
  return highestIndex > 0 && lastValueIndexes.includes(highestIndex - 1) ? highestIndex - 1 : highestIndex;
}

function usePlot(props: ChartProps, onHover: (index: number | undefined) => void) {
  const { times, series, shape } = props;
  const container = useRef<HTMLDivElement>(null);
  const plot = useRef<uPlot>(null);
  useEffect(() => {
    const element = container.current!;
    const hooks = { setCursor: [({ cursor }: uPlot) => onHover(cursor.idx ?? undefined)] };
    const instance = new uPlot({ ...optionsOf(element, props), hooks }, [[], ...series.map(() => [])], element);
    plot.current = instance;
    const resizeObserver = new ResizeObserver(() =>
      instance.setSize({ width: element.clientWidth, height: instance.height }),
    );
    resizeObserver.observe(element);
    const darkThemeQuery = matchMedia('(prefers-color-scheme: dark)');
    darkThemeQuery.onchange = () => instance.redraw();
    return () => {
      darkThemeQuery.onchange = null;
      resizeObserver.disconnect();
      instance.destroy();
    };
  }, [series.length, shape]);
  useEffect(() => {
    plot.current?.setData([
      [...times],
      ...series.map(({ values }) => values.map((value) => (value === null ? null : Number(value)))),
    ]);
  }, [times, series]);
  const moveCursor = (time: number | undefined): void =>
    plot.current?.setCursor({ left: time === undefined ? -1 : plot.current.valToPos(time, 'x'), top: 0 });
  return { container, moveCursor };
}

/**
 * A chart with a caption. The caption shows the values that the user selects with the pointer or the arrow keys. By
 * default it shows the last values.
 */
export function Chart(props: ChartProps) {
  const { label, times, series, format, shape } = props;
  const [hoveredIndex, setHoveredIndex] = useState<number>();
  const [chosen, setChosen] = useState<number>();
  const { container, moveCursor } = usePlot(props, setHoveredIndex);
  const at = chosen ?? hoveredIndex ?? newestIndex(series);
  const selectPoint = (index: number | undefined): void => {
    setChosen(index);
    moveCursor(times[index ?? -1]);
  };
  const onKeyPressed = (event: KeyboardEvent): void => {
    const targetIndex = { ArrowLeft: at - 1, ArrowRight: at + 1, Home: 0, End: times.length - 1 }[event.key];
    if (targetIndex === undefined || event.altKey) return;
    event.preventDefault();
    if (targetIndex in times) selectPoint(targetIndex);
  };
  const time = times[at] ?? Date.now();
  const gapCount = series.reduce((total, line) => total + countGaps(line), 0);
  return (
    <figure>
      <figcaption aria-live={chosen === undefined ? 'off' : 'polite'} aria-atomic>
        {series.map(({ name, values }, i) => (
          <span key={name}>
            <span class="swatch" style={{ background: `var(${colourOf(i)})` }} />
            {name} <strong>{(values[at] ?? null) === null ? '–' : format(String(values[at]))}</strong>
          </span>
        ))}
        <span class="when">
          {shape === 'bars' ? `${formatDay(utcDayOf(time))} (${shownZone()})` : formatTime(time, shape === undefined)}
        </span>
      </figcaption>
      <div
        ref={container}
        role="img"
        tabIndex={0}
        aria-label={`${label}${gapCount === 0 ? '' : `, with ${countWithNoun(gapCount, 'gap')}`}. The arrow keys read its values.`}
        style={{ height: `${props.height ?? 200}px` }}
        onKeyDown={onKeyPressed}
        onBlur={() => selectPoint(undefined)}
        onMouseMove={() => setChosen(undefined)}
      />
    </figure>
  );
}
