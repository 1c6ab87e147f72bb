// The analyses of a chart. They use native algorithms, so they also work on an engine without Python.
import { request } from '../../api/client';
import { canManage } from '../../api/identity';
import { t } from '../../i18n/messages';
import { addDays, formatDate, formatList, formatNumber, localDate, sentences } from '../../ui/format';
import { analyze } from '../engine';
import type { Overlay, TrendChartProps } from './types';
import { type Day, learnWorkingDays, typicalValue } from './workingDays';

const WORKING_DAYS_MIN = 7;
const LISTED_DAYS_MAX = 10;
const FORECAST_DAYS = 14;
const SMOOTHING_SPAN = 7;

/** The share of past days that were within the forecast's range. */
const RANGE_COVERAGE = 0.8;

/** Among nearly equal values, any difference is an outlier. It matters only from this share of a typical day. */
const DIFFERENCE_MIN = 0.2;

interface History {
  /** The finished days with work. */
  days: Day[];
  workingDays: Day[];
  isWorkingDay: (date: string) => boolean;
}

export async function findUnusualDays(chart: TrendChartProps, signal: AbortSignal): Promise<Overlay> {
  const history = await readHistory(chart, signal);
  if (history.workingDays.length < WORKING_DAYS_MIN) return tooFewDays(history);
  const unusual = await findOutliers(history, signal);
  const { format = formatNumber } = chart;
  const typical = typicalValue(history.workingDays);
  const details = t("A typical working day is at {value}. Today and days without data aren't checked.", {
    value: format(typical),
  });
  if (unusual.length === 0) return { answer: t('No unusual days in this period.'), details };

  const listed = unusual.slice(-LISTED_DAYS_MAX).map(day => {
    const [date, value] = [formatDate(day.date), format(day.value)];
    return day.value > typical
      ? t('{date} (high, {value})', { date, value })
      : t('{date} (low, {value})', { date, value });
  });
  const [count, days] = [unusual.length, formatList(listed)];
  return {
    answer:
      count > listed.length
        ? t('{count, number} unusual days. The latest are {days}.', { count, days })
        : t('{count, plural, one {# unusual day} other {# unusual days}}: {days}.', { count, days }),
    details,
    points: Object.fromEntries(unusual.map(day => [day.date, day])),
  };
}

/** Simple exponential smoothing. A few weeks of days are too few to estimate a trend as well. */
export async function forecastDays(chart: TrendChartProps, signal: AbortSignal): Promise<Overlay> {
  const history = await readHistory(chart, signal);
  const { workingDays, isWorkingDay } = history;
  if (workingDays.length < WORKING_DAYS_MIN) return tooFewDays(history);
  const today = localDate(Date.now());
  const latest = history.days.at(-1)?.date ?? today;
  if (addDays(latest, FORECAST_DAYS) < today)
    return {
      answer: t('No forecast, because the data ends on {date}.', { date: formatDate(latest) }),
      details: t('Choose a period with recent work.'),
    };
  const dates = Array.from({ length: FORECAST_DAYS }, (_, i) => addDays(today, i + 1)).filter(isWorkingDay);
  if (dates.length === 0) return { answer: t('The next two weeks have no working days.'), details: '' };

  // A single unusual day is noise, but several in a row are a new level.
  const outliers = new Set<Day | undefined>(await findOutliers(history, signal));
  const values = workingDays
    .filter((day, i) => !outliers.has(day) || outliers.has(workingDays[i - 1]) || outliers.has(workingDays[i + 1]))
    .map(day => day.value);
  const { level, margin } = await smooth(values, signal);
  const low = Math.max(0, level - margin);
  // A rate may have an upper limit, such as 100%.
  const high = Math.min(level + margin, chart.measure === 'rate' ? Math.max(...values) : Infinity);

  const { format = formatNumber } = chart;
  return {
    answer: sentences(
      t('Expect about {value} on each working day from {first} to {last}.', {
        value: format(level),
        first: formatDate(dates[0]),
        last: formatDate(dates.at(-1)),
      }),
      format(low) !== format(high) &&
        t('Most days should be between {low} and {high}.', { low: format(low), high: format(high) }),
    ),
    details: t('This assumes that the recent level continues. It is based on {count, number} full working days.', {
      count: values.length,
    }),
    points: Object.fromEntries(dates.map(date => [date, { value: level, low, high }])),
  };
}

async function readHistory({ dates, series, measure }: TrendChartProps, signal: AbortSignal): Promise<History> {
  const [today, isTotal] = [localDate(Date.now()), measure === 'total'];
  const days = dates.flatMap((date, i) => {
    const value = series.values[i];
    return date >= today || value == null || (isTotal && value === 0) ? [] : [{ date, value }];
  });
  const calendar = canManage('team') ? await request('get', '/api/v1/team/calendar', {}, signal) : undefined;
  const isWorkingDay = learnWorkingDays(days, isTotal, calendar);
  return { days, workingDays: days.filter(day => isWorkingDay(day.date)), isWorkingDay };
}

function tooFewDays({ workingDays }: History): Overlay {
  return {
    answer: t("There isn't enough data yet."),
    details: t(
      'This needs {needed, number} working days before today, and the chart has {count, number}. Try a longer period.',
      {
        needed: WORKING_DAYS_MIN,
        count: workingDays.length,
      },
    ),
  };
}

/** Working days set the limits. Other days are expected to be low, so they can only be too high. */
async function findOutliers({ days, workingDays, isWorkingDay }: History, signal: AbortSignal): Promise<Day[]> {
  const input = { values: workingDays.map(day => day.value) };
  const { low, high } = (await analyze<{ low: number; high: number }>({ algorithm: 'anomalies', input }, signal))
    .result;
  const typical = typicalValue(workingDays);
  return days.filter(
    ({ date, value }) =>
      (value > high || (value < low && isWorkingDay(date))) && Math.abs(value - typical) > DIFFERENCE_MIN * typical,
  );
}

/** The margin comes from how well each day's level predicted the next day. */
async function smooth(values: number[], signal: AbortSignal): Promise<{ level: number; margin: number }> {
  const analysis = { algorithm: 'ewma', parameters: { span: SMOOTHING_SPAN }, input: { values } };
  const levels = (await analyze<{ values: number[] }>(analysis, signal)).result.values;
  const errors = values.slice(1).map((value, i) => Math.abs(value - (levels[i] ?? value)));
  errors.sort((a, b) => a - b);
  return { level: levels.at(-1) ?? 0, margin: errors[Math.floor(errors.length * RANGE_COVERAGE)] ?? 0 };
}
