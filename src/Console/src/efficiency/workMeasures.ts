import { t } from '../i18n/messages';
import { formatNumber } from '../ui/format';
import { duration, isSupplied, type Measure, type Periods, percentage } from './measure';

/** A spreadsheet row without hours still adds this much active time. */
const SLOT_S = 10;

const HOURS: Measure = {
  label: t('Hours'),
  metric: 'active_time_s',
  read: ({ active_time_s }) => active_time_s && active_time_s / 3600,
  format: hours => formatNumber(hours, hours < 1 ? 2 : 1),
  isTotal: true,
  hidesZero: true,
};

export const OBJECTS: Measure = {
  label: t('Objects'),
  definition: t('From Label Studio, a whole annotation counts as one object, however many regions it has.'),
  metric: 'annotations_completed',
  read: values => values.annotations_completed,
  format: formatNumber,
  isTotal: true,
  hidesZero: true,
};

const PACE: Measure = {
  label: t('Objects per hour'),
  metric: 'annotations_per_hour',
  read: values => values.annotations_per_hour,
  format: pace => formatNumber(pace, 1),
  hidesZero: true,
};

export const TIME: Measure = {
  label: t('Time per object'),
  definition: t('The median time that the tool measured for completing an object. Spreadsheet rows are left out.'),
  ...duration(values => values.measured.p50_ms),
};

export const REWORK: Measure = {
  label: t('Rework'),
  definition: t('Recent days can still rise, because later changes count on the day of the original work.'),
  metric: 'rework_rate',
  ...percentage(values => values.rework_rate),
};

/** Importers don't report when an object is saved, which rework needs. */
const RESUBMITTED: Measure = {
  label: t('Tasks reworked'),
  definition: t('The share of submitted tasks that were changed or submitted again. Recent days can still rise.'),
  ...percentage(({ first_pass_rate }) => (first_pass_rate == null ? null : 1 - first_pass_rate)),
  hidesZero: true,
};

export const ASSISTED: Measure = {
  label: t('From a model'),
  definition: t('Objects whose source the tool did not report are left out.'),
  metric: 'assist_rate',
  ...percentage(values => values.assist_rate),
  note: values => t('{count, plural, one {# object} other {# objects}}', { count: values.objects_from_model }),
  hidesZero: true,
};

const CHANGED: Measure = {
  label: t('Changed later'),
  metric: 'assist_edit_rate',
  ...percentage(values => values.assist_edit_rate),
  note: () => t('Of the objects from a model'),
};

/** The median of fewer objects says little. */
const COMPARED_OBJECTS_MIN = 10;

/** Annotation types take different times, so these are compared only within one type. */
export const COMPARED = [
  compared(
    'assisted',
    t('With a model'),
    t("From the 15-minute periods in which most of a person's objects of this type came from a model."),
  ),
  compared(
    'manual',
    t('By hand'),
    t("From the 15-minute periods in which none of a person's objects of this type came from a model."),
  ),
];

function compared(kind: 'assisted' | 'manual', label: string, definition: string): Measure {
  return {
    label,
    definition,
    ...duration(values => (values[kind].count >= COMPARED_OBJECTS_MIN ? values[kind].p50_ms : null)),
    note: values => t('{count, plural, one {# object} other {# objects}}', { count: values[kind].count }),
  };
}

export function isComparable(periods: Periods): boolean {
  return COMPARED.every(measure => isSupplied(measure, periods));
}

/** The headline numbers that the sources of this work supply. */
export function workMeasures(
  periods: Periods,
  { withHours = false, isOneType = false }: Partial<Record<'withHours' | 'isOneType', boolean>>,
): Measure[] {
  const { active_time_s, objects_without_time } = periods.current;
  const hasOnlyCounts = (active_time_s ?? 0) <= objects_without_time * SLOT_S;
  const hours = withHours && !hasOnlyCounts ? [HOURS] : [];
  const rework = isSupplied(REWORK, periods) ? REWORK : RESUBMITTED;
  const times = isOneType && isComparable(periods) ? [TIME, ...COMPARED] : [TIME];
  return [...hours, OBJECTS, PACE, ...times, rework, ASSISTED, CHANGED].filter(measure => isSupplied(measure, periods));
}
