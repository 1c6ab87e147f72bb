import type { VNode } from 'preact';
import { useEffect, useRef } from 'preact/hooks';
import uPlot from 'uplot';
import 'uplot/dist/uPlot.min.css';
import { t } from '../i18n/messages';
import { THEME_CHANGED } from '../shell/theme';
import './chart.css';
import { bridgeDaysOff } from './chartGaps';
import { chooseScale, type Scale } from './chartScale';
import { formatDate, formatNumber } from './format';

export interface Series {
  label: string;
  /** One value for each date. Null leaves a gap, except that a line continues across a few days off. */
  values: (number | null)[];
  kind: 'line' | 'dashed' | 'bars' | 'points';
  /** A color of base.css. The default is the accent. */
  color?: 'accent' | 'accent-fill' | 'muted' | 'faint' | 'bad' | `series-${2 | 3 | 4}`;
  hasLegend?: boolean;
}

interface ChartProps {
  /** What the chart shows, for people who can't see it. */
  description: string;
  /** Ascending dates, such as 2026-12-07. */
  dates: string[];
  /** One for each date. With labels, the dates are spaced evenly, and can be the starts of hours or months. */
  labels?: string[];
  /** How many dates apart the labels on the axis can be. The default suits days. */
  steps?: number[];
  series: Series[];
  /** A shaded range, with one entry in the legend. */
  band?: { label: string; low: Series['values']; high: Series['values'] };
  /** A labeled vertical line, such as a deadline. */
  marker?: { date: string; label: string };
  format?: (value: number) => string;
  /** Follows each number on the axis. */
  unit?: string;
  /** For several charts side by side. */
  isSmall?: boolean;
  /** Gets the indexes of the date and the series that are nearest to a click. */
  onSelect?: (date: number, series: number) => void;
}

const DAY_S = 86_400;
const STEPS = [1, 2, 4, 7, 14, 28, 56, 91, 182, 364, 1820];

/** Several dates can share a pixel, so a click also considers those that are this close. */
const CLICK_RADIUS_PX = 4;

const heightOf = ({ isSmall }: ChartProps): number => (isSmall ? 130 : 260);
const toSeconds = (date: string): number => Date.parse(date) / 1000;
const toDate = (seconds: number): string => new Date(seconds * 1000).toISOString().slice(0, 10);

const positions = ({ dates, labels }: ChartProps): number[] =>
  dates.map((date, i) => (labels ? i * DAY_S : toSeconds(date)));

/** A chart of values over time. */
export function Chart(props: ChartProps): VNode {
  const container = useRef<HTMLDivElement>(null);
  // The plot outlives a render, so it must not keep that render's handler.
  const onSelect = useRef(props.onSelect);
  onSelect.current = props.onSelect;

  useEffect(() => {
    const element = container.current as HTMLElement;
    let plot: uPlot | undefined;
    const draw = (): void => {
      plot?.destroy();
      const lines = [
        ...props.series.map(series => series.values),
        ...(props.band ? [props.band.high, props.band.low] : []),
      ];
      const scale = chooseScale(lines.flat());
      const data: uPlot.AlignedData = [
        positions(props),
        ...lines.map(line => bridgeDaysOff(line, props.dates).map(value => value && value / scale.unit)),
      ];
      plot = new uPlot(options(props, scale, element), data, element);
      if (onSelect.current) selectOnClick(plot, (date, series) => onSelect.current?.(date, series));
    };
    const observer = new ResizeObserver(() => plot?.setSize({ width: element.clientWidth, height: heightOf(props) }));
    draw();
    observer.observe(element);
    addEventListener(THEME_CHANGED, draw);
    return () => {
      removeEventListener(THEME_CHANGED, draw);
      observer.disconnect();
      plot?.destroy();
    };
  }, [JSON.stringify(props)]);

  return (
    <div
      ref={container}
      class={props.isSmall ? 'chart chart-small' : 'chart'}
      role="img"
      aria-label={props.description}
    />
  );
}

function selectOnClick(plot: uPlot, onSelect: (date: number, series: number) => void): void {
  plot.over.style.cursor = 'pointer';
  plot.over.addEventListener('click', event => {
    const { left, top } = plot.over.getBoundingClientRect();
    const [x, y] = [event.clientX - left, event.clientY - top];
    const [xs, ...lines] = plot.data;
    let nearest = { distance: Number.POSITIVE_INFINITY, date: plot.posToIdx(x), series: 0 };
    for (let date = plot.posToIdx(x - CLICK_RADIUS_PX); date <= plot.posToIdx(x + CLICK_RADIUS_PX); date++)
      for (const [series, { [date]: value }] of lines.entries()) {
        if (value == null) continue;
        const distance = Math.hypot(plot.valToPos(xs[date] ?? 0, 'x') - x, plot.valToPos(value, 'y') - y);
        if (distance < nearest.distance) nearest = { distance, date, series };
      }
    onSelect(nearest.date, nearest.series);
  });
}

function options(props: ChartProps, scale: Scale, element: HTMLElement): uPlot.Options {
  const { labels, series, band, marker, format = formatNumber, unit = '' } = props;
  const style = getComputedStyle(element);
  const color = (name = 'accent'): string => style.getPropertyValue(`--${name}`);
  const axis: uPlot.Axis = { stroke: color('muted'), font: `12px ${style.fontFamily}`, ticks: { show: false } };
  const xs = positions(props);
  const [first, last] = [xs[0] ?? 0, xs.at(-1) ?? 0];
  const padding = first === last || series.some(({ kind }) => kind === 'bars') ? DAY_S * 0.6 : 0;
  const isLong = labels ? labels.some(label => label.length > 6) : last - first > 300 * DAY_S;
  const formatX = (x: number, parts?: Intl.DateTimeFormatOptions): string =>
    labels?.[x / DAY_S] ?? formatDate(toDate(x), parts);
  return {
    width: element.clientWidth,
    height: heightOf(props),
    padding: [20, isLong ? 48 : 26, 0, 0],
    legend: { markers: { width: 0, fill: (_, index) => color(series[index - 1]?.color) } },
    cursor: { y: false, drag: { x: false } },
    scales: {
      x: { time: false, range: () => [first - padding, last + padding] },
      y: { range: (_, min, max) => scale.range(min, max) },
    },
    axes: [
      {
        ...axis,
        size: 32,
        gap: 10,
        space: isLong ? 120 : 70,
        grid: { show: false },
        incrs: (props.steps ?? STEPS).map(step => step * DAY_S),
        values: (_, ticks) => ticks.map(tick => formatX(tick, isLong ? { year: 'numeric' } : { year: undefined })),
      },
      {
        ...axis,
        // The labels are null until uPlot has chosen them.
        size: (_, texts) => Math.max(40, ...(texts ?? []).map(text => 12 + 8 * text.length)),
        space: props.isSmall ? 24 : 48,
        grid: { stroke: color('border'), width: 1 },
        values: (_, ticks) => scale.formatTicks(ticks).map(tick => tick + unit),
      },
    ],
    series: [
      { label: t('Day'), value: (_, seconds) => (seconds == null ? '' : formatX(seconds)) },
      ...series.map(
        ({ label, kind, values, color: name, hasLegend = true }): uPlot.Series => ({
          label,
          class: hasLegend ? `legend-${kind}` : 'legend-hidden',
          stroke: color(name),
          fill: kind === 'bars' ? color(name) : undefined,
          width: kind === 'bars' || kind === 'points' ? 0 : kind === 'dashed' ? 1.5 : 2,
          dash: kind === 'dashed' ? [5, 4] : undefined,
          paths: kind === 'bars' ? uPlot.paths.bars?.({ size: [0.7, 40], radius: [0.15, 0] }) : undefined,
          points:
            kind === 'points'
              ? { show: true, size: 12, width: 2, stroke: color('surface'), fill: color(name) }
              : { show: false, size: 5, fill: color(name), filter: kind === 'bars' ? null : isolatedPoints },
          value: (_, __, ___, i) => (i == null || values[i] == null ? '' : format(values[i])),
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
  const values = [null, ...(plot.data[index] as Series['values']), null];
  return values.flatMap((value, i) =>
    value != null && values[i - 1] === null && values[i + 1] === null ? [i - 1] : [],
  );
}

function bandEdges(
  { label, low, high }: NonNullable<ChartProps['band']>,
  stroke: string,
  format: (value: number) => string,
): uPlot.Series[] {
  const edge = { stroke, width: 1, points: { show: false } };
  return [
    {
      ...edge,
      label,
      class: 'legend-band',
      value: (_, __, ___, i) =>
        i == null || high[i] == null ? '' : `${format(low[i] ?? high[i])} – ${format(high[i])}`,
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
