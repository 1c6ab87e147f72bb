// Words the reason of a state in the reader's language, units and time zone.
import type { ComponentChildren } from 'preact';
import type { Schema } from '../api/client';
import { formatStatistic } from '../events/view';
import { english } from '../i18n/english';
import { t } from '../i18n/messages';
import { formatDate, formatDateTime, sentences } from '../ui/format';
import { formatExact } from './definition';
import { groupName } from './states';

type Finding = Schema<'AlertFinding'>;

/** @param namesGroup False if the group's name stands beside the text. */
export function describeReason(
  { reason, finding }: { reason: string; finding?: Finding | null },
  namesGroup = true,
): ComponentChildren {
  if (!finding) return english(reason);
  const [group, text] = [namesGroup && groupName(finding.subject), describeFinding(finding)];
  const rest = reason.slice(finding.text.length);
  const worded = sentences(
    group ? t('{group}: {text}', { group, text }) : text,
    finding.is_late && t('It changed after it was first checked.'),
  );
  return [worded, rest && english(rest)];
}

function describeFinding({ kind, at, date, value, limit }: Finding): string {
  if (!at) return t('A value is unusual compared with the others.');
  const time = date ? formatDate(date) : formatDateTime(at);
  if (kind === 'silence')
    return t(
      'The newest event occurred on {time}, over {limit, plural, one {# minute} other {# minutes}} before the check.',
      {
        time,
        limit: limit ?? 0,
      },
    );
  if (value === null) return t('The value for {time} was unusual.', { time });
  const format = (number: number): string => formatStatistic(kind === 'share' ? 'share' : 'sum', number);
  if (limit === null) return t('The value for {time} was {value}, which is unusual.', { time, value: format(value) });
  // Rounding must not make the value look equal to its limit.
  const bound = formatExact(limit, kind === 'share');
  const isRoundedToLimit = format(value) === format(limit);
  const values = { time, value: isRoundedToLimit ? formatExact(value, kind === 'share') : format(value), limit: bound };
  return value < limit
    ? t('The value for {time} was {value}, below the limit of {limit}.', values)
    : t('The value for {time} was {value}, above the limit of {limit}.', values);
}
