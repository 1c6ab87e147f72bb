import type { VNode } from 'preact';
import { useEffect, useId, useRef, useState } from 'preact/hooks';
import { request } from '../api/client';
import { canCorrect } from '../api/identity';
import { t } from '../i18n/messages';
import { ActionButton } from '../ui/Form';
import { formatAgo, formatDateTime } from '../ui/format';
import { DismissButton } from './DismissButton';
import { chartUrl, describeSchedule } from './definition';
import { LimitDialog, readLimit } from './LimitDialog';
import { describeReason } from './reasons';
import { ScheduleDetails } from './ScheduleDetails';
import { SCHEDULE, type Schedule, StateBadge } from './states';

interface ScheduleCardProps {
  schedule: Schedule;
  /** Whether the URL names this schedule. */
  isLinked: boolean;
  startsOpen: boolean;
  notifiesOfUsers: boolean;
  onChanged: () => void;
  /** Gets the card's height in pixels. */
  onDeleted: (height: number) => void;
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
    request('delete', SCHEDULE, { path: { name } })
      .then(() => props.onDeleted(card.current?.offsetHeight ?? 0))
      .then(onChanged);
  const chart = chartUrl(schedule);
  const facts = [
    schedule.title && name,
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
          <h2 id={id}>{schedule.title ?? name}</h2>
        </div>
        {canCorrect() && (
          <div class="row">
            <ActionButton class="quiet" onClick={runNow}>
              {t('Run now')}
            </ActionButton>
            {schedule.finding?.kind === 'silence' && <DismissButton name={name} onDismissed={onChanged} />}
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
        <p>{describeReason(schedule)}</p>
        <p class="muted">
          {describeSchedule(schedule).join(' · ')}
          {chart && ' · '}
          {chart && <a href={chart}>{t('Open the chart')}</a>}
        </p>
        <p class="muted small">{facts.filter(Boolean).join(' · ')}</p>
        {!props.notifiesOfUsers && schedule.groups.some(group => group.state === 'firing' && group.user_id) && (
          <p class="muted small">{t('Notifications about single people are turned off.')}</p>
        )}
      </div>
      <details open={isOpen} onToggle={event => setIsOpen(event.currentTarget.open)}>
        <summary>{t('Chart and history')}</summary>
        {isOpen && <ScheduleDetails schedule={schedule} onChanged={onChanged} />}
      </details>
      {isEditing && <LimitDialog schedule={schedule} onSaved={onChanged} onClose={() => setIsEditing(false)} />}
    </section>
  );
}
