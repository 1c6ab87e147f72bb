import type { VNode } from 'preact';
import type { Schema } from '../api/client';
import { t } from '../i18n/messages';
import { Chart, type Series } from '../ui/Chart';
import { formatSignificant } from '../ui/chartScale';
import { formatDate } from '../ui/format';
import { groupName } from './states';

interface LimitChartProps {
  /** What the chart shows. */
  name: string;
  /** For the line of all events. */
  label: string;
  /** The first four are drawn. */
  charts: Schema<'ScheduleGroupChart'>[];
  bucket: string | null;
  hasLimits: boolean;
  /** Whether the values and limits are ratios, which are shown as percentages. */
  isShare: boolean;
}

const COLORS: Series['color'][] = ['accent', 'series-2', 'series-3', 'series-4'];

/** The values that a schedule judged, with their limits, and a red dot on each unusual one. */
export function LimitChart({ name, label, charts, bucket, hasLimits, isShare }: LimitChartProps): VNode {
  const shown = charts.slice(0, COLORS.length);
  // A day keeps the date that it has in the schedule's time zone.
  const dates = new Map(shown.flatMap(({ chart }) => chart.times.map((time, i) => [time, chart.dates?.[i]])));
  const times = [...dates.keys()].sort();
  const [factor, unit] = isShare ? [100, '%'] : [1, ''];
  const scale = (value: number | null): number | null => value && factor * value;
  const clock = bucket === 'minute' || bucket === 'hour' ? ({ hour: '2-digit', minute: '2-digit' } as const) : {};
  const series = shown.flatMap(({ group, chart }, i): Series[] => {
    const values = times.map(time => scale(chart.values[chart.times.indexOf(time)] ?? null));
    const unusual = times.map((time, at) => (chart.anomalies.includes(time) ? (values[at] ?? null) : null));
    return [
      { label: groupName(group) || label, kind: 'line', color: COLORS[i], values },
      { label: t('Unusual'), kind: 'points', color: 'bad', hasLegend: false, values: unusual },
    ];
  });
  // An algorithm can give each group its own limits. These are those of the first.
  for (const limit of [shown[0]?.chart.low, shown[0]?.chart.high].filter(one => one != null).filter(() => hasLimits))
    series.push({ label: t('Limit'), kind: 'dashed', color: 'bad', values: times.map(() => scale(limit)) });
  return (
    <Chart
      description={t('{name} over time', { name })}
      dates={times}
      labels={times.map(time => formatDate(dates.get(time) ?? time, { year: undefined, ...clock }))}
      series={series}
      format={value => formatSignificant(value) + unit}
      unit={unit}
    />
  );
}
