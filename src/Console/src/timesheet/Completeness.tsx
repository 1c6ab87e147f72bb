import type { VNode } from 'preact';
import type { Schema } from '../api/client';
import { t } from '../i18n/messages';
import { Incomplete } from '../shell/Incomplete';
import { pageUrl } from '../shell/location';
import { formatHourCount } from '../ui/format';
import { Banner } from '../ui/Messages';

export function Completeness({ summary }: { summary: Schema<'TimesheetSummary'> }): VNode {
  const { uncounted, unpaid_duration_outliers } = summary;
  const outliers = unpaid_duration_outliers > 0 && (
    <p>
      {t(
        '{n, plural, one {# duration was} other {# durations were}} too long to count. ' +
          'The tool was probably left open.',
        { n: unpaid_duration_outliers },
      )}
    </p>
  );
  const notAccepted = summary.events_not_accepted ? (
    <p>
      {t(
        'Rejected or dropped on the way in this period: {n, plural, one {# event} other {# events}} of ' +
          "the whole team. Work that wasn't sent again is missing.",
        { n: summary.events_not_accepted },
      )}{' '}
      <a href={pageUrl('sources')}>{t('Open sources')}</a>
    </p>
  ) : null;
  if (summary.is_complete)
    return notAccepted ? (
      <Banner tone="accent" title={t('This timesheet has all work that arrived')}>
        {notAccepted}
        {outliers}
      </Banner>
    ) : (
      <Banner tone="good" title={t('This timesheet is complete')}>
        {t('The period is over, and no work is waiting to be stored.')}
        {outliers}
      </Banner>
    );
  return (
    <Incomplete title={t('This timesheet may be incomplete')} reasons={summary.incomplete_reasons} isHeadline isStrict>
      {uncounted.rows > 0 && (
        <p class="strong">
          {uncounted.hours > 0
            ? t('Not counted: {rows, plural, one {# row} other {# rows}}, with at least {hours}.', {
                rows: uncounted.rows,
                hours: formatHourCount(uncounted.hours),
              })
            : t('Not counted: {rows, plural, one {# row} other {# rows}}.', { rows: uncounted.rows })}
        </p>
      )}
      {outliers}
      {notAccepted}
    </Incomplete>
  );
}
