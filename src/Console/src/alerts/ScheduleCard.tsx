import type { VNode } from 'preact';
import { useEffect, useId, useRef, useState } from 'preact/hooks';
import { request } from '../api/client';
import { canCorrect } from '../api/identity';
import { apiText } from '../i18n/apiText';
import { t } from '../i18n/messages';
import { ActionButton } from '../ui/Form';
import { formatAgo, formatDateTime } from '../ui/format';
import { LimitDialog, readLimit } from './LimitDialog';
import { ScheduleDetails } from './ScheduleDetails';
import { SCHEDULE, type Schedule, StateBadge } from './states';

interface ScheduleCardProps {
  schedule: Schedule;
  /** Whether the URL names this schedule. */
  isLinked: boolean;
  startsOpen: boolean;
  notifiesOfUsers: boolean;
  onChanged: () => void;
  onDeleted: () => void;
}

export function ScheduleCard(props: ScheduleCardProps): VNode {
  const { schedule, isLinked, onChanged } = props;
  const { name, source } = schedule;
  const [id, card] = [useId(), useRef<HTMLElement>(null)];
  const [isOpen, setIsOpen] = useState(isLinked || props.startsOpen);
  const [isEditing, setIsEditing] = useState(false);
  useEffect(() => {
    if (isLinked) card.current?.scrollIntoView({ block: 'nearest' });
  }, [isLinked]);

  const runNow = (): Promise<void> =>
    request('post', '/api/v1/schedules/{name}/run', { path: { name } }).then(onChanged);
  const remove = (): Promise<void> =>
    request('delete', SCHEDULE, { path: { name } }).then(props.onDeleted).then(onChanged);
  const facts = [
    schedule.metric,
    schedule.is_running
      ? t('Running now')
      : schedule.last_run_at && t('Last run: {time}', { time: formatAgo(schedule.last_run_at) }),
    schedule.next_run_at && t('Next run: {time}', { time: formatDateTime(schedule.next_run_at) }),
    source === 'file' && t('From the schedules file'),
  ];
  return (
    <section ref={card} class="card stack schedule" aria-labelledby={id}>
      <div class="row spread">
        <div class="row">
          <StateBadge state={schedule.state} />
          <h2 id={id}>{name}</h2>
        </div>
        {canCorrect() && (
          <div class="row">
            <ActionButton class="quiet" onClick={runNow}>
              {t('Run now')}
            </ActionButton>
            {readLimit(schedule) && (
              <button type="button" class="quiet" onClick={() => setIsEditing(true)}>
                {t('Change limit')}
              </button>
            )}
            {source === 'api' && (
              <ActionButton class="quiet" onClick={remove}>
                {t('Delete')}
              </ActionButton>
            )}
          </div>
        )}
      </div>
      <div>
        <p>{apiText(schedule.reason)}</p>
        <p class="muted small">{facts.filter(Boolean).join(' · ')}</p>
        {!props.notifiesOfUsers && schedule.groups.some(group => group.state === 'firing' && group.user_id) && (
          <p class="muted small">{t('Notifications about single people are turned off.')}</p>
        )}
      </div>
      <details open={isOpen} onToggle={event => setIsOpen(event.currentTarget.open)}>
        <summary>{t('Chart and history')}</summary>
        {isOpen && <ScheduleDetails schedule={schedule} />}
      </details>
      {isEditing && <LimitDialog schedule={schedule} onSaved={onChanged} onClose={() => setIsEditing(false)} />}
    </section>
  );
}
