import type { Schema } from '../api/client';
import { t } from '../i18n/messages';
import { formatDate, formatDuration, formatNumber, formatPercent, sentences } from '../ui/format';
import type { Tone } from '../ui/Messages';

type Item = Schema<'AttentionItem'>;

/** Looks up a number of an item's evidence. */
type Evidence = (name: string) => number;

interface Kind {
  label: string;
  tone: Tone;
  /** The finding without its project. */
  text: (evidence: Evidence, item: Item) => string;
  /** The evidence in words. */
  detail?: (evidence: Evidence, item: Item) => string;
}

const HELP = { label: t('May need help'), tone: 'accent' } as const;

const dayOf = (item: Item): string => formatDate(item.since, { weekday: 'long' });
const nameOf = (item: Item): string => item.user_name ?? item.user_id ?? '';
const measureOf = (item: Item): string => item.measure ?? '';
const toolOf = (item: Item): string => item.tool ?? t('The annotation tool');

function rates(e: Evidence, item: Item): Record<string, string | number> {
  return {
    name: nameOf(item),
    rate: formatPercent(e('accepted') / e('judged')),
    baseline: formatPercent(e('baseline_accepted') / e('baseline_judged')),
    days: e('days'),
  };
}

function verdicts(e: Evidence): Record<string, string> {
  const format = (prefix: string): string =>
    t('{accepted, number} of {judged, number} (likely {low} to {high})', {
      accepted: e(`${prefix}accepted`),
      judged: e(`${prefix}judged`),
      low: formatPercent(e(`${prefix}rate_low`)),
      high: formatPercent(e(`${prefix}rate_high`)),
    });
  return { own: format(''), baseline: format('baseline_') };
}

function scores(e: Evidence, item: Item): Record<string, string | number> {
  return {
    name: nameOf(item),
    score: formatPercent(e('score')),
    baseline: formatPercent(e('baseline_score')),
    tasks: e('tasks'),
    question: item.question ?? '',
  };
}

export const KINDS: Record<string, Kind> = {
  silent_source: {
    label: t('Silent source'),
    tone: 'bad',
    text: (_, item) =>
      item.tool
        ? t('No events have arrived from {tool} since {day}.', { tool: item.tool, day: dayOf(item) })
        : t('No events have arrived since {day}.', { day: dayOf(item) }),
    detail: e =>
      t('A working day usually has {events} events, from {people, plural, one {# person} other {# people}}.', {
        events: formatNumber(e('usual_events_per_day')),
        people: e('people'),
      }),
  },
  failing_tool: {
    label: t('Failing tool'),
    tone: 'bad',
    text: (e, item) =>
      sentences(
        t(
          '{tool} has reported {count, number} {measure, select, errors {errors} other {failed actions}} since {day}.',
          { tool: toolOf(item), count: e('count'), measure: measureOf(item), day: dayOf(item) },
        ),
        'usual_count' in item.evidence &&
          t('It normally reports {usual, plural, =0 {none} other {about #}}.', { usual: e('usual_count') }),
      ),
    detail: (e, { error_message: message }) =>
      sentences(
        t('It affected {people, plural, one {# person} other {# people}}.', { people: e('people') }),
        message && t('Most frequent error: “{message}”', { message }),
      ),
  },
  slow_tool: {
    label: t('Slow tool'),
    tone: 'warn',
    text: (e, item) =>
      t(
        '{tool} has {rank, select, p50 {typically} other {often}} taken {duration} to ' +
          '{measure, select, load {load} save {save} other {switch frames}} since {day}, against {usual} ' +
          'normally.',
        {
          tool: toolOf(item),
          rank: `p${e('percentile')}`,
          duration: formatDuration(e('duration_ms') / 1000),
          measure: measureOf(item),
          day: dayOf(item),
          usual: formatDuration(e('usual_duration_ms') / 1000),
        },
      ),
    detail: e =>
      t(
        '{rank, select, p50 {Median} other {90th percentile}} of {count, number} measurements, from ' +
          '{people, plural, one {# person} other {# people}}.',
        { rank: `p${e('percentile')}`, count: e('measurements'), people: e('people') },
      ),
  },
  review_backlog: {
    label: t('Review backlog'),
    tone: 'warn',
    text: e =>
      t(
        '{count, plural, one {# task has waited {wait} for review} ' +
          'other {# tasks have waited more than 3 days for review, the oldest for {wait}}}.',
        { count: e('waiting_over_3_days'), wait: formatDuration(e('longest_wait_s')) },
      ),
    detail: e =>
      t('Waiting in all: {waiting, number}. Reviewed in the last 14 days: {reviewed, number}.', {
        waiting: e('waiting'),
        reviewed: e('reviewed_in_14_days'),
      }),
  },
  acceptance_drop: {
    ...HELP,
    text: (e, item) =>
      t("{name}'s acceptance rate fell from {baseline} to {rate} in the last {days, number} days.", rates(e, item)),
    detail: e => t('Accepted: {own}. Before: {baseline}.', verdicts(e)),
  },
  low_acceptance: {
    ...HELP,
    text: (e, item) =>
      t("{name}'s acceptance rate was {rate} in the last 14 days, against {baseline} for the others.", rates(e, item)),
    detail: e => t('Accepted: {own}. The others: {baseline}.', verdicts(e)),
  },
  low_accuracy: {
    ...HELP,
    text: (e, item) =>
      t(
        "{name}'s accuracy on gold is {score} on {tasks, number} tasks, against {baseline} for the others " +
          '(question “{question}”).',
        scores(e, item),
      ),
  },
  low_agreement: {
    ...HELP,
    text: (e, item) =>
      t(
        "{name}'s agreement is {score} on {tasks, number} tasks, against {baseline} for the others (question " +
          '“{question}”).',
        scores(e, item),
      ),
  },
  stuck_tasks: {
    label: t('Stuck tasks'),
    tone: 'warn',
    text: e =>
      t('Nobody has touched {count, plural, one {# started task} other {# started tasks}} for more than 7 days.', {
        count: e('in_work') + e('returned'),
      }),
    detail: e =>
      t('{inWork, number} in work and {returned, number} returned. Longest wait: {wait}.', {
        inWork: e('in_work'),
        returned: e('returned'),
        wait: formatDuration(e('longest_wait_s')),
      }),
  },
  unusual_day: {
    label: t('Unusual day'),
    tone: 'neutral',
    text: (e, item) => {
      const values = { day: dayOf(item), measure: measureOf(item), count: e('count'), usual: e('usual_count') };
      return values.count < values.usual
        ? t(
            '{day} was unusually quiet: {measure, select, objects {completed objects} other {submitted tasks}} ' +
              'fell to {count, number} from about {usual, number}.',
            values,
          )
        : t(
            '{day} was unusually busy: {measure, select, objects {completed objects} other {submitted tasks}} rose ' +
              'to {count, number} from about {usual, number}.',
            values,
          );
    },
    detail: e =>
      t(
        '{people, plural, one {# person} other {# people}} worked that day. Compared with {days, number} ' +
          'working days.',
        { people: e('people'), days: e('days_compared') },
      ),
  },
};
