import type { Schema } from '../api/client';

type Calendar = Schema<'TeamCalendar'>;

export interface CalendarProps {
  calendar: Calendar;
  save: (change: (current: Calendar) => Partial<Calendar>) => Promise<void>;
}
