import type { VNode } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import { canCorrect } from '../api/identity';
import { useQuery } from '../api/useQuery';
import { t } from '../i18n/messages';
import { formatDateTime } from '../ui/format';
import { Load } from '../ui/Messages';
import { DismissButton } from './DismissButton';
import { isShare } from './definition';
import { LimitChart } from './LimitChart';
import { describeReason } from './reasons';
import { groupName, type Schedule, StateBadge } from './states';

const GROUPS_MAX = 20;

export function ScheduleDetails({ schedule, onChanged }: { schedule: Schedule; onChanged: () => void }): VNode {
  const { name, groups, metric } = schedule;
  const [listed, setListed] = useState(GROUPS_MAX);
  const details = useQuery('/api/v1/schedules/{name}/details', { path: { name } });
  useEffect(details.reload, [schedule.last_run_at, schedule.state]);
  // The card already shows the schedule's reason.
  const isNews = (reason: string): boolean => !schedule.reason.startsWith(reason);
  return (
    <Load query={details}>
      {({ charts, history }) => (
        <div class="stack">
          {charts.length > 0 && (
            <LimitChart
              name={metric}
              label={schedule.title ?? name}
              charts={charts}
              bucket={schedule.bucket}
              hasLimits
              isShare={isShare(schedule)}
            />
          )}
          {groups.length > 0 && (
            <ul class="state-list" aria-label={t('Groups that are not OK')}>
              {groups.slice(0, listed).map(group => (
                <li key={groupName(group)}>
                  <StateBadge state={group.state} />
                  <span class="strong">{groupName(group)}</span>
                  {isNews(group.reason) && <span>{describeReason(group, false)}</span>}
                  {group.finding?.kind === 'silence' && canCorrect() && (
                    <DismissButton name={name} sender={group.finding.subject} onDismissed={onChanged} />
                  )}
                </li>
              ))}
              {groups.length > listed && (
                <li>
                  <button type="button" class="quiet" onClick={() => setListed(groups.length)}>
                    {t('And {count, number} more groups', { count: groups.length - listed })}
                  </button>
                </li>
              )}
            </ul>
          )}
          {history.length > 0 && (
            <>
              <h3>{t('History')}</h3>
              <ul class="state-list" aria-label={t('History')}>
                {history.map(({ at, state, reason, finding }) => (
                  <li key={at}>
                    <StateBadge state={state} />
                    <span class="muted">{formatDateTime(at)}</span>
                    {isNews(reason) && <span>{describeReason({ reason, finding })}</span>}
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
