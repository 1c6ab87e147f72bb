import type { VNode } from 'preact';
import { isClient } from '../api/identity';
import { t } from '../i18n/messages';
import { formatDate, formatNumber } from '../ui/format';
import { Stat, Stats } from '../ui/Stat';
import { formatPace, formatRange, MEANINGS, type Project, showsProgress } from './progress';

/** A project's headline numbers, without those that are unknown. */
export function ProgressStats(project: Project): VNode | null {
  const { done, total, left, plan, pace, forecast, work, waiting_for_review, done_when } = project;
  if (!showsProgress(project)) return null;
  const inObjects = project.unit === 'objects';
  const isTeam = !isClient();
  const range = formatRange(forecast);
  return (
    <Stats>
      {inObjects ? (
        <Stat label={t('Objects done')} definition={MEANINGS.objectsDone} value={formatNumber(done)} />
      ) : (
        <Stat
          label={t('progress::Done')}
          definition={MEANINGS.tasksDone}
          value={formatNumber(done)}
          note={done_when === 'accepted' ? t('Accepted or skipped') : t('Submitted or skipped')}
        />
      )}
      {total !== null && (
        <Stat
          label={t('Left')}
          definition={MEANINGS.left}
          value={formatNumber(left)}
          note={
            inObjects || plan.total_tasks
              ? t('Of {total, number} planned', { total })
              : t('Of {total, number} created so far', { total })
          }
        />
      )}
      {isTeam && !inObjects && waiting_for_review !== null && (
        <Stat label={t('Waiting for review')} definition={MEANINGS.waiting} value={formatNumber(waiting_for_review)} />
      )}
      {pace && (
        <Stat
          label={inObjects ? t('Objects per day') : t('Tasks per day')}
          definition={MEANINGS.pace}
          value={formatPace(pace.per_day)}
          note={
            isTeam &&
            pace.needed_per_day !== null &&
            t('The deadline needs {pace}', { pace: formatPace(pace.needed_per_day) })
          }
        />
      )}
      {forecast.finish_p50 && (
        <Stat
          label={t('Expected finish')}
          definition={MEANINGS.finish}
          value={formatDate(forecast.finish_p50)}
          note={range && t('Likely {range}', { range })}
        />
      )}
      {!!work?.payable_hours && (
        <Stat
          label={t('Payable hours so far')}
          definition={MEANINGS.hours}
          value={formatNumber(work.payable_hours, 1)}
          note={
            !!work.annotations_per_hour && t('{pace} objects per hour', { pace: formatPace(work.annotations_per_hour) })
          }
        />
      )}
    </Stats>
  );
}
