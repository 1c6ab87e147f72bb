import type { Schema } from '../api/client';
import { formatCount, formatDate, formatDuration, formatNumber, formatPercent } from '../ui/format';
import type { Tone } from '../ui/Messages';

type Evidence = Partial<Record<string, number>>;

interface Kind {
  label: string;
  tone: Tone;
  /** The evidence in words. */
  detail?: (evidence: Evidence, item: Schema<'AttentionItem'>) => string;
}

const people = (evidence: Evidence): string => formatCount(evidence.people ?? 0, 'person', 'people');

function accepted(evidence: Evidence, prefix = ''): string {
  const [count, judged, low, high] = ['accepted', 'judged', 'rate_low', 'rate_high'].map(key => evidence[prefix + key]);
  return `${formatNumber(count)} of ${formatNumber(judged)} (likely ${formatPercent(low)} to ${formatPercent(high)})`;
}

function acceptance(baseline: string): Kind {
  return {
    label: 'May need help',
    tone: 'accent',
    detail: e => `Accepted: ${accepted(e)}. ${baseline}: ${accepted(e, 'baseline_')}.`,
  };
}

export const KINDS: Record<string, Kind> = {
  silent_source: {
    label: 'Silent source',
    tone: 'bad',
    detail: (e, { since }) =>
      `Last event: ${formatDate(since)}. A working day usually has ${formatNumber(e.usual_events_per_day)} events, from ${people(e)}.`,
  },
  failing_tool: {
    label: 'Failing tool',
    tone: 'bad',
    detail: (e, { error_message }) =>
      `It affected ${people(e)}.${error_message ? ` Most frequent error: “${error_message}”` : ''}`,
  },
  slow_tool: {
    label: 'Slow tool',
    tone: 'warn',
    detail: e =>
      `${e.percentile === 50 ? 'Median' : '90th percentile'} of ${formatNumber(e.measurements)} measurements, from ${people(e)}.`,
  },
  review_backlog: {
    label: 'Review backlog',
    tone: 'warn',
    detail: e =>
      `Waiting in all: ${formatNumber(e.waiting)}. Longest wait: ${formatDuration(e.longest_wait_s)}. Reviewed in the last 14 days: ${formatNumber(e.reviewed_in_14_days)}.`,
  },
  acceptance_drop: acceptance('Before'),
  low_acceptance: acceptance('The others'),
  low_accuracy: { label: 'May need help', tone: 'accent' },
  low_agreement: { label: 'May need help', tone: 'accent' },
  stuck_tasks: {
    label: 'Stuck tasks',
    tone: 'warn',
    detail: e =>
      `${formatNumber(e.in_work)} in work and ${formatNumber(e.returned)} returned. Longest wait: ${formatDuration(e.longest_wait_s)}.`,
  },
  unusual_day: {
    label: 'Unusual day',
    tone: 'neutral',
    detail: e => `${people(e)} worked that day. Compared with ${formatNumber(e.days_compared)} working days.`,
  },
};
