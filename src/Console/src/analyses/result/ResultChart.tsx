import type { VNode } from 'preact';
import { t } from '../../i18n/messages';
import { Chart, type Series } from '../../ui/Chart';
import { algorithmName } from '../algorithms';
import type { Numbers } from '../engine';
import { metricName } from '../metrics';
import type { Analysis, Group, Layout } from './layout';
import { fieldName, formatValue, isNumbers } from './values';

/** A stored series with its outliers and their limits, its smoothed values or its forecast. */
export function ResultChart({ analysis, layout }: { analysis: Analysis; layout: Layout }): VNode | null {
  const { dates: past, values, forecast_dates: ahead = [] } = analysis.metadata;
  if (!past || !values || past.length < 2) return null;
  const dates = [...past, ...ahead];

  function byDate(groups: Group[], field: string): Numbers | undefined {
    for (const { axis, fields } of groups) {
      const items = new Map(fields).get(field);
      if (axis.kind !== 'time' || !isNumbers(items) || items.length === 0) continue;
      const found = new Map(axis.keys.map((date, i) => [date, items[i]]));
      return dates.map(date => found.get(date) ?? null);
    }
    return undefined;
  }

  const [smoothed, forecast, low, high] = ['values', 'forecast', 'low', 'high'].map(name =>
    byDate(layout.groups, name),
  );
  const outliers = layout.outliers && byDate([layout.outliers], 'values');
  const label = metricName(analysis.input?.events?.metric ?? '') || t('Input');
  const series: Series[] = [
    { label, kind: 'line', color: smoothed && 'faint', values: dates.map((_, i) => values[i] ?? null) },
  ];
  if (smoothed) series.push({ label: algorithmName(analysis.algorithm), kind: 'line', values: smoothed });
  if (outliers) series.push({ label: t('Unusual values'), kind: 'points', color: 'bad', values: outliers });
  for (const side of layout.outliers ? ['low', 'high'] : []) {
    const limit = analysis.result[side];
    if (typeof limit === 'number')
      series.push({ label: fieldName(side), kind: 'dashed', color: 'bad', values: dates.map(() => limit) });
  }
  if (forecast) series.push({ label: t('Forecast'), kind: 'dashed', values: forecast });
  return (
    <Chart
      description={t('The analyzed values by date. The results are also shown as text.')}
      dates={dates}
      series={series}
      band={low && high && { label: t('Likely range'), low, high }}
      format={formatValue}
    />
  );
}
