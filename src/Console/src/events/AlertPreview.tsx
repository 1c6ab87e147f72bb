import type { VNode } from 'preact';
import { LimitChart } from '../alerts/LimitChart';
import { describeReason } from '../alerts/reasons';
import { groupName, StateBadge } from '../alerts/states';
import type { Schema } from '../api/client';
import { t } from '../i18n/messages';
import { formatDate, formatDateTime, sentences } from '../ui/format';
import type { Condition } from './alertRule';
import { subjectName } from './subjects';
import { STATISTICS, type View } from './view';

export type Outcome = Schema<'DraftOutcome'>;

interface AlertPreviewProps {
  view: View;
  condition: Condition;
  outcome: Outcome;
  hasLimit: boolean;
}

/** The server's judgment of a schedule that isn't saved yet. */
export function AlertPreview({ view, condition, outcome, hasLimit }: AlertPreviewProps): VNode {
  const { state, firings, charts, silences } = outcome;
  const since =
    view.bucket === 'minute' || view.bucket === 'hour' ? formatDateTime(outcome.from) : formatDate(outcome.from);
  const history =
    condition === 'stops'
      ? t('Since {since}, it would have fired {firings, plural, one {# time} other {# times}}.', { since, firings })
      : t('Since {since}, it would have fired in {firings, plural, one {# interval} other {# intervals}}.', {
          since,
          firings,
        });
  return (
    <>
      {charts.length > 0 && (
        <LimitChart
          name={subjectName(view)}
          label={STATISTICS[view.statistic]}
          charts={charts}
          bucket={view.bucket}
          hasLimits={hasLimit}
          isShare={view.statistic === 'share'}
        />
      )}
      <div class="stack" role="status">
        {(hasLimit || state === 'failing') && (
          <p>
            <StateBadge state={state} /> {describeReason(outcome)}
          </p>
        )}
        {state !== 'failing' && (
          <p>
            {hasLimit
              ? sentences(
                  history,
                  !outcome.is_complete && t('The preview checked only some of the groups. The alert checks all.'),
                )
              : t('Enter a limit to see when the alert would have fired.')}
          </p>
        )}
      </div>
      {hasLimit && silences.length > 0 && (
        <ul aria-label={t('Times without events')}>
          {silences.map(({ subject, from, to }) => (
            <li key={groupName(subject) + from}>
              <span class="strong">{groupName(subject)}</span> {formatDateTime(from)} –{' '}
              {to ? formatDateTime(to) : t('now')}
            </li>
          ))}
        </ul>
      )}
    </>
  );
}
