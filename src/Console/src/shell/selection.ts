// The project, period and time zone that the user has selected.
import { me } from '../api/identity';
import { t } from '../i18n/messages';
import { type Params, param } from './location';

export const PERIODS: Record<string, string> = {
  today: t('Today'),
  yesterday: t('Yesterday'),
  this_week: t('This week'),
  last_week: t('Last week'),
  this_month: t('This month'),
  last_month: t('Last month'),
  last_7_days: t('Last 7 days'),
  last_30_days: t('Last 30 days'),
  last_90_days: t('Last 90 days'),
};

const DEFAULT_PERIOD = 'last_30_days';

const browserTimeZone = new Intl.DateTimeFormat().resolvedOptions().timeZone;
const validatedZones = new Map<string, boolean>();

export interface WindowParams {
  period?: string;
  from?: string;
  to?: string;
  tz: string;
}

export function selectedProject(): string | undefined {
  return me.project_id ?? param('project');
}

/** The zone in the URL, or else the team's, or else the browser's. Unknown zones are skipped. */
export function timeZone(): string {
  return [param('tz'), me?.time_zone, browserTimeZone].find(zone => zone && isTimeZone(zone)) ?? 'UTC';
}

/** The selected period as query parameters of the API. `from` and `to` are dates, and both are included. */
export function selectedWindow(defaultPeriod = DEFAULT_PERIOD): WindowParams {
  const [from, to, period, tz] = [param('from'), param('to'), param('period') ?? '', timeZone()];
  return from && to ? { from, to, tz } : { period: Object.hasOwn(PERIODS, period) ? period : defaultPeriod, tz };
}

/** URL parameters that select a named period. */
export function periodParams(period: string): Params {
  return { period, from: null, to: null };
}

/** URL parameters that select a range of dates. */
export function rangeParams(from: string, to: string): Params {
  return { period: null, from, to };
}

function isTimeZone(zone: string): boolean {
  if (!validatedZones.has(zone))
    try {
      new Intl.DateTimeFormat('en', { timeZone: zone });
      validatedZones.set(zone, true);
    } catch {
      validatedZones.set(zone, false);
    }
  return validatedZones.get(zone) === true;
}
