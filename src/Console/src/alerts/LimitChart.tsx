import type { VNode } from 'preact';
import { t } from '../i18n/messages';
import { Chart, type Series } from '../ui/Chart';
import { formatSignificant } from '../ui/chartScale';
import { formatDate } from '../ui/format';

export interface Line {
  label: string;
  values: (number | null)[];
  isUnusual: boolean[];
}

interface LimitChartProps {
  description: string;
  times: string[];
  bucket: string | null;
  lines: Line[];
  limits: number[];
  /** Whether the values and limits are ratios, which are shown as percentages. */
  isShare: boolean;
}

const COLORS: Series['color'][] = ['accent', 'series-2', 'series-3', 'series-4'];

/** Lines with their limits, and a red dot on each unusual value. */
export function LimitChart({ description, times, bucket, lines, limits, isShare }: LimitChartProps): VNode {
  const [factor, unit] = isShare ? [100, '%'] : [1, ''];
  const scale = (value: number | null): number | null => value && factor * value;
  const clock = bucket === 'minute' || bucket === 'hour' ? ({ hour: '2-digit', minute: '2-digit' } as const) : {};
  const series = lines.flatMap(({ label, values, isUnusual }, i): Series[] => [
    { label, kind: 'line', color: COLORS[i], values: values.map(scale) },
    {
      label: t('Unusual'),
      kind: 'points',
      color: 'bad',
      hasLegend: false,
      values: values.map((value, at) => (isUnusual[at] ? scale(value) : null)),
    },
  ]);
  for (const limit of limits)
    series.push({ label: t('Limit'), kind: 'dashed', color: 'bad', values: times.map(() => scale(limit)) });
  return (
    <Chart
      description={description}
      dates={times}
      labels={times.map(time => formatDate(time, { year: undefined, ...clock }))}
      series={series}
      format={value => formatSignificant(value) + unit}
      unit={unit}
    />
  );
}
