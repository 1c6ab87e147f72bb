import type { VNode } from 'preact';
import { useEffect } from 'preact/hooks';
import { useQuery } from '../api/useQuery';
import { t } from '../i18n/messages';
import { lazy } from '../shell/lazy';
import { pageUrl } from '../shell/location';
import { periodParams, timeZone } from '../shell/selection';
import { formatTime } from '../ui/format';
import { Banner, ErrorMessage } from '../ui/Messages';
import { EVENT_NAME } from './snippets';

const Chart = lazy(async () => (await import('./lazyChart')).Chart);

const REFRESH_MS = 2000;

/** Waits for the snippets' event, and then charts it. */
export function Arrival({ onArrival }: { onArrival?: () => void }): VNode {
  const query = { name: EVENT_NAME, period: 'today', bucket: 'hour', tz: timeZone() };
  const { data, error } = useQuery('/api/v1/stats/events/series', { query }, REFRESH_MS);
  const hasArrived = !!data?.rows.length;
  useEffect(() => {
    if (hasArrived) onArrival?.();
  }, [hasArrived]);

  if (!data || !hasArrived)
    return (
      <>
        <ErrorMessage error={error} />
        <div class="first-event-waiting">
          <p class="strong">{t('Waiting for your first event…')}</p>
          <p class="muted">{t("Its chart will appear here. It is a custom event, so it isn't work and isn't paid.")}</p>
        </div>
      </>
    );
  const counts = new Map(data.rows.map(row => [row.start, row.count]));
  const values = data.buckets.map(start => counts.get(start) ?? 0);
  const link = (
    <a class="button" href={pageUrl('events', { ...periodParams('today'), name: EVENT_NAME, project: null })}>
      {t('Explore it')}
    </a>
  );
  return (
    <>
      <Banner tone="good" title={t('Your first event has arrived.')} action={link} />
      <Chart
        description={t('{name} over time', { name: EVENT_NAME })}
        dates={data.buckets}
        labels={data.buckets.map(start => formatTime(start))}
        series={[{ label: EVENT_NAME, kind: 'bars', values }]}
      />
    </>
  );
}
