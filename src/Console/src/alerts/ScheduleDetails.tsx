import type { VNode } from 'preact';
import { useEffect } from 'preact/hooks';
import type { Schema } from '../api/client';
import { useQuery } from '../api/useQuery';
import { apiText } from '../i18n/apiText';
import { t } from '../i18n/messages';
import { formatDateTime } from '../ui/format';
import { Load } from '../ui/Messages';
import { LimitChart } from './LimitChart';
import { groupName, type Schedule, StateBadge } from './states';

const LINES_MAX = 4;
const GROUPS_MAX = 20;

export function ScheduleDetails({ schedule }: { schedule: Schedule }): VNode {
  const { name, groups } = schedule;
  const details = useQuery('/api/v1/schedules/{name}/details', { path: { name } });
  useEffect(details.reload, [schedule.last_run_at, schedule.state]);
  // The card already shows the schedule's reason.
  const isNews = (reason: string): boolean => !schedule.reason.startsWith(reason);
  return (
    <Load query={details}>
      {({ charts, history }) => (
        <div class="stack">
          {charts.length > 0 && <ScheduleChart schedule={schedule} charts={charts.slice(0, LINES_MAX)} />}
          {groups.length > 0 && (
            <ul class="state-list" aria-label={t('Groups that are not OK')}>
              {groups.slice(0, GROUPS_MAX).map(group => (
                <li key={groupName(group)}>
                  <StateBadge state={group.state} />
                  <span class="strong">{groupName(group)}</span>
                  {isNews(group.reason) && <span>{apiText(group.reason)}</span>}
                </li>
              ))}
              {groups.length > GROUPS_MAX && (
                <li>{t('And {count, number} more groups', { count: groups.length - GROUPS_MAX })}</li>
              )}
            </ul>
          )}
          {history.length > 0 && (
            <>
              <h3>{t('History')}</h3>
              <ul class="state-list" aria-label={t('History')}>
                {history.map(({ at, state, reason }) => (
                  <li key={at}>
                    <StateBadge state={state} />
                    <span class="muted">{formatDateTime(at)}</span>
                    {isNews(reason) && <span>{apiText(reason)}</span>}
                  </li>
                ))}
              </ul>
            </>
          )}
        </div>
      )}
    </Load>
  );
}

function ScheduleChart({ schedule, charts }: { schedule: Schedule; charts: Schema<'ScheduleGroupChart'>[] }): VNode {
  const times = [...new Set(charts.flatMap(({ chart }) => chart.times))].sort();
  const lines = charts.map(({ group, chart }) => {
    const values = times.map(time => chart.values[chart.times.indexOf(time)] ?? null);
    return {
      label: groupName(group) || schedule.metric,
      values,
      isUnusual: times.map(time => chart.anomalies.includes(time)),
    };
  });
  // Not translated: the API's label.
  const isShare = schedule.metric.startsWith('share of ');
  // An algorithm can give each group its own limits. These are those of the first.
  const limits = [charts[0]?.chart.low, charts[0]?.chart.high].filter(limit => limit != null);
  return (
    <LimitChart
      description={t('{name} over time', { name: schedule.metric })}
      times={times}
      bucket={schedule.bucket}
      lines={lines}
      limits={limits}
      isShare={isShare}
    />
  );
}
