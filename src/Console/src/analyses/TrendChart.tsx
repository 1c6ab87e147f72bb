import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import { can } from '../api/identity';
import { type Query, useAsync } from '../api/useQuery';
import { t } from '../i18n/messages';
import { Chart, type Series } from '../ui/Chart';
import { addDays } from '../ui/format';
import { ErrorMessage } from '../ui/Messages';
import type { Overlay, Point, TrendChartProps } from './trend/types';

interface OverlayState extends Query<Overlay> {
  isOn: boolean;
  toggle: () => void;
}

/** One value per day, with buttons that mark unusual days and add a forecast. */
export function TrendChart(props: TrendChartProps): VNode {
  const unusual = useOverlay(props, 'findUnusualDays');
  const forecast = useOverlay(props, 'forecastDays');
  const [marked, ahead] = [unusual.data?.points, forecast.data?.points];
  const dates = [...props.dates];
  for (const date in ahead) while ((dates.at(-1) ?? date) < date) dates.push(addDays(dates.at(-1) ?? date, 1));
  const pick = (points: Record<string, Point>, field: keyof Point): Series['values'] =>
    dates.map(date => points[date]?.[field] ?? null);

  const series: Series[] = [{ ...props.series, values: dates.map((_, i) => props.series.values[i] ?? null) }];
  if (marked) series.push({ label: t('Unusual day'), kind: 'points', color: 'bad', values: pick(marked, 'value') });
  if (ahead) series.push({ label: t('Forecast'), kind: 'dashed', values: pick(ahead, 'value') });
  const band = ahead && { label: t('Likely range'), low: pick(ahead, 'low'), high: pick(ahead, 'high') };

  return (
    <div class="stack">
      <Chart description={props.description} dates={dates} series={series} band={band} format={props.format} />
      {can('analyses') && (
        <div class="row">
          <Toggle overlay={unusual} label={unusual.isOn ? t('Hide unusual days') : t('Find unusual days')} />
          <Toggle overlay={forecast} label={forecast.isOn ? t('Hide forecast') : t('Add forecast')} />
        </div>
      )}
      {unusual.isOn && <Explanation overlay={unusual} />}
      {forecast.isOn && <Explanation overlay={forecast} />}
    </div>
  );
}

/** While it is on, the analysis runs again whenever the chart's data changes. */
function useOverlay(chart: TrendChartProps, analysis: 'findUnusualDays' | 'forecastDays'): OverlayState {
  const [isOn, setIsOn] = useState(false);
  const query = useAsync(isOn ? JSON.stringify(chart) : null, async signal =>
    (await import('./trend/overlays'))[analysis](chart, signal),
  );
  return { ...query, isOn, toggle: () => setIsOn(!isOn) };
}

function Toggle({ overlay, label }: { overlay: OverlayState; label: string }): VNode {
  return (
    <button type="button" aria-busy={overlay.isOn && !overlay.data && !overlay.error} onClick={overlay.toggle}>
      {label}
    </button>
  );
}

function Explanation({ overlay }: { overlay: OverlayState }): VNode {
  if (overlay.error) return <ErrorMessage error={overlay.error} onRetry={overlay.reload} />;
  return (
    <div role="status">
      <p class="strong">{overlay.data?.answer}</p>
      <p class="muted">{overlay.data?.details}</p>
    </div>
  );
}
