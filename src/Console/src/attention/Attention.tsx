import type { VNode } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import type { Schema } from '../api/client';
import { useQuery } from '../api/useQuery';
import { t } from '../i18n/messages';
import { isNearlyComplete } from '../shell/incompleteReasons';
import { lazy } from '../shell/lazy';
import { selectedProject, timeZone } from '../shell/selection';
import { formatDate, sentences } from '../ui/format';
import { Icon } from '../ui/Icon';
import { Load } from '../ui/Messages';
import './attention.css';

const Findings = lazy(async () => (await import('./Findings')).Findings);

const REFRESH_MS = 300_000;
const PAUSED_REFRESH_MS = 30_000;

interface AttentionProps {
  /** Whether the page shows a project that is late or at risk, which an all-clear would contradict. */
  isBehind: boolean;
}

/** What needs attention now, in the selected project or in all. It ignores the selected period. */
export function Attention({ isBehind }: AttentionProps): VNode {
  const query = { project_id: selectedProject(), tz: timeZone() };
  const [isPaused, setPaused] = useState(false);
  const attention = useQuery('/api/v1/stats/attention', { query }, isPaused ? PAUSED_REFRESH_MS : REFRESH_MS);
  useEffect(() => setPaused(attention.data?.checks_paused ?? false), [attention.data]);
  return (
    <div class="attention stack">
      <Load query={attention}>
        {list => {
          const isComplete = isNearlyComplete(list.incomplete_reasons);
          return (
            <>
              {/* The page's main answer lists the reasons. */}
              {!isComplete && <p class="muted">{warningOf(list, isBehind)}</p>}
              {list.items.length > 0 ? <Findings {...list} /> : isComplete && !isBehind && <AllClear {...list} />}
            </>
          );
        }}
      </Load>
    </div>
  );
}

function warningOf({ checks_paused, items }: Schema<'AttentionList'>, isBehind: boolean): string {
  if (checks_paused) return t('Most “Needs attention” checks are paused until all work is counted');
  return items.length > 0 || isBehind
    ? t('“Needs attention” may be incomplete')
    : t('Nothing needs attention so far, but the data may be incomplete');
}

function AllClear({ projects, people, data_until }: Schema<'AttentionList'>): VNode {
  const imported =
    data_until && t('The imported work ends on {date}.', { date: formatDate(data_until, { month: 'long' }) });
  if (projects === 0) return <p class="muted">{imported || t('There was no work in the last three weeks.')}</p>;
  return (
    <p class="card attention-clear" role="status">
      <Icon name="check" />
      <span>
        <strong>{t('Nothing needs attention.')}</strong>{' '}
        <span class="muted">
          {sentences(
            t('Checked the last three weeks of work for {people, plural, one {# person} other {# people}}.', {
              people,
            }),
            imported,
          )}
        </span>
      </span>
    </p>
  );
}
