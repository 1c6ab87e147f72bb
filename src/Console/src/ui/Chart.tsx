import type { VNode } from 'preact';
import { useEffect, useRef } from 'preact/hooks';
import uPlot from 'uplot';
import 'uplot/dist/uPlot.min.css';
import { t } from '../i18n/messages';
import { THEME_CHANGED } from '../shell/theme';
import './chart.css';
import { formatDate, formatNumber } from './format';

export interface Series {
  label: string;
  /** One value for each date. Null leaves a gap. */
  values: (number | null)[];
  kind: 'line' | 'dashed' | 'bars' | 'points';
  /** A color of base.css. The default is the accent. */
  color?: 'accent' | 'accent-fill' | 'muted' | 'faint' | 'bad';
}

interface ChartProps {
  /** What the chart shows, for people who can't see it. */
  description: string;
  /** Ascending dates, such as 2026-12-07. */
  dates: string[];
  series: Series[];
  /** A shaded range, with one entry in the legend. */
  band?: { label: string; low: Series['values']; high: Series['values'] };
  /** A labeled vertical line, such as a deadline. */
  marker?: { date: string; label: string };
  format?: (value: number) => string;
}

const HEIGHT_PX = 260;
const DAY_S = 86_400;

const toSeconds = (date: string): number => Date.parse(date) / 1000;
const toDate = (seconds: number): string => new Date(seconds * 1000).toISOString().slice(0, 10);

/** A chart of values by day. */
export function Chart(props: ChartProps): VNode {
  const container = useRef<HTMLDivElement>(null);

  useEffect(() => {
    const element = container.current as HTMLElement;
    let plot: uPlot | undefined;
    const draw = (): void => {
      plot?.destroy();
      const data: uPlot.AlignedData = [
        props.dates.map(toSeconds),
        ...props.series.map(series => series.values),
        ...(props.band ? [props.band.high, props.band.low] : []),
      ];
      plot = new uPlot(options(props, element), data, element);
    };
    const observer = new ResizeObserver(() => plot?.setSize({ width: element.clientWidth, height: HEIGHT_PX }));
    draw();
    observer.observe(element);
    addEventListener(THEME_CHANGED, draw);
    return () => {
      removeEventListener(THEME_CHANGED, draw);
      observer.disconnect();
      plot?.destroy();
    };
  }, [JSON.stringify(props)]);

  return <div ref={container} class="chart" role="img" aria-label={props.description} />;
}

function options(
  { dates, series, band, marker, format = formatNumber }: ChartProps,
  element: HTMLElement,
): uPlot.Options {
  const style = getComputedStyle(element);
  const color = (name = 'accent'): string => style.getPropertyValue(`--${name}`);
  const axis: uPlot.Axis = { stroke: color('muted'), font: `12px ${style.fontFamily}`, ticks: { show: false } };
  const padding = series.some(({ kind }) => kind === 'bars') ? DAY_S * 0.6 : 0;
  const isLong = toSeconds(dates.at(-1) ?? '') - toSeconds(dates[0] ?? '') > 300 * DAY_S;
  return {
    width: element.clientWidth,
    height: HEIGHT_PX,
    padding: [20, isLong ? 48 : 26, 0, 0],
    legend: { markers: { width: 0, fill: (_, index) => color(series[index - 1]?.color) } },
    cursor: { y: false, drag: { x: false } },
    scales: {
      x: { time: false, range: (_, min, max) => [min - padding, max + padding] },
      y: { range: (_, __, max) => [0, max > 0 ? max * 1.05 : 1] },
    },
    axes: [
      {
        ...axis,
        size: 32,
        gap: 10,
        space: isLong ? 120 : 70,
        grid: { show: false },
        incrs: [1, 2, 4, 7, 14, 28, 56, 91, 182, 364, 1820].map(days => days * DAY_S),
        values: (_, ticks) =>
          ticks.map(tick => formatDate(toDate(tick), isLong ? { year: 'numeric' } : { year: undefined })),
      },
      {
        ...axis,
        // The labels are null until uPlot has chosen them. The last one is the longest.
        size: (_, labels) => Math.max(40, 12 + 8 * (labels?.at(-1)?.length ?? 0)),
        space: 48,
        grid: { stroke: color('border'), width: 1 },
        values: (_, ticks) =>
          ticks.map(tick =>
            formatNumber(tick, [0, 1, 2].find(digits => ticks.every(n => Number(n.toFixed(digits)) === n)) ?? 3),
          ),
      },
    ],
    series: [
      { label: t('Day'), value: (_, seconds) => (seconds == null ? '' : formatDate(toDate(seconds))) },
      ...series.map(
        ({ label, kind, color: name }): uPlot.Series => ({
          label,
          class: `legend-${kind}`,
          stroke: color(name),
          fill: kind === 'bars' ? color(name) : undefined,
          width: kind === 'bars' || kind === 'points' ? 0 : kind === 'dashed' ? 1.5 : 2,
          dash: kind === 'dashed' ? [5, 4] : undefined,
          paths: kind === 'bars' ? uPlot.paths.bars?.({ size: [0.7, 40], radius: [0.15, 0] }) : undefined,
          points:
            kind === 'points'
              ? { show: true, size: 12, width: 2, stroke: color('surface'), fill: color(name) }
              : { show: false, size: 5, fill: color(name), filter: kind === 'bars' ? null : isolatedPoints },
          value: (_, value) => (value == null ? '' : format(value)),
        }),
      ),
      ...(band ? bandEdges(band, color('accent-fill'), format) : []),
    ],
    bands: band && [{ series: [series.length + 1, series.length + 2], fill: color('accent-fill') }],
    hooks: { draw: [plot => marker && drawMarker(plot, marker, color('text'), style.fontFamily)] },
  };
}

/** A value between two gaps has no line, so it needs a point to be visible. */
function isolatedPoints(plot: uPlot, index: number): number[] {
  const values = plot.data[index] as Series['values'];
  return values.flatMap((value, i) => (value != null && values[i - 1] == null && values[i + 1] == null ? [i] : []));
}

function bandEdges(
  { label, low }: NonNullable<ChartProps['band']>,
  stroke: string,
  format: (value: number) => string,
): uPlot.Series[] {
  const edge = { stroke, width: 1, points: { show: false } };
  return [
    {
      ...edge,
      label,
      class: 'legend-band',
      value: (_, high, __, i) => (high == null || i == null ? '' : `${format(low[i] ?? high)} – ${format(high)}`),
    },
    { ...edge, class: 'legend-hidden' },
  ];
}

function drawMarker(plot: uPlot, marker: { date: string; label: string }, color: string, font: string): void {
  const { ctx, bbox } = plot;
  const x = Math.round(plot.valToPos(toSeconds(marker.date), 'x', true));
  if (x < bbox.left || x > bbox.left + bbox.width + 1) return;
  ctx.save();
  ctx.fillStyle = color;
  ctx.fillRect(x, bbox.top, uPlot.pxRatio, bbox.height);
  ctx.font = `${12 * uPlot.pxRatio}px ${font}`;
  ctx.textAlign = x > bbox.left + bbox.width / 2 ? 'right' : 'left';
  ctx.textBaseline = 'bottom';
  ctx.fillText(marker.label, x, bbox.top - 4 * uPlot.pxRatio);
  ctx.restore();
}
