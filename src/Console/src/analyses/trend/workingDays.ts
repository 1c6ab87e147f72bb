import type { Schema } from '../../api/client';

export interface Day {
  date: string;
  value: number;
}

type Calendar = Schema<'TeamCalendar'>;

const WEEKDAYS = ['sunday', 'monday', 'tuesday', 'wednesday', 'thursday', 'friday', 'saturday'];
const WEEK_MS = 7 * 86_400_000;

/** A weekday whose total is usually below this share of a normal day's isn't a full working day. */
const FULL_DAY_SHARE = 0.6;

const weekday = (date: string): number => new Date(date).getUTCDay();

/**
 * Returns a test for full working days. Days off and half days would otherwise be unusual every week.
 * @param days The days with work, in order.
 */
export function learnWorkingDays(days: Day[], isTotal: boolean, calendar?: Calendar): (date: string) => boolean {
  const special = (date: string): Schema<'SpecialDays'> | undefined =>
    calendar?.special_days.find(({ from, to }) => from <= date && date <= to);
  const ordinary = days.filter(day => !special(day.date));
  const start = Date.parse(ordinary[0]?.date ?? '');
  const weeks = new Set(ordinary.map(day => Math.floor((Date.parse(day.date) - start) / WEEK_MS))).size;
  const fullDay = isTotal ? FULL_DAY_SHARE * typicalValue(ordinary) : 0;
  const isFull = WEEKDAYS.map((name, number) => {
    const own = ordinary.filter(day => weekday(day.date) === number);
    const isAllowed = calendar?.working_weekdays?.includes(name) ?? true;
    return isAllowed && own.length >= weeks / 2 && typicalValue(own) >= fullDay;
  });
  return date => (special(date)?.is_working ?? isFull[weekday(date)]) === true;
}

/** The median, or the higher one of the two middle values. */
export function typicalValue(days: Day[]): number {
  return days.map(day => day.value).sort((a, b) => a - b)[Math.floor(days.length / 2)] ?? 0;
}
