import type { VNode } from 'preact';
import { request } from '../api/client';
import { me } from '../api/identity';
import { useQuery } from '../api/useQuery';
import { t } from '../i18n/messages';
import { currentUrl, navigate } from '../shell/location';
import { Page } from '../shell/Page';
import { Load } from '../ui/Messages';
import type { CalendarProps } from './props';
import { SpecialDays } from './SpecialDays';
import { WorkingWeek } from './WorkingWeek';
import './calendar.css';

const ROUTE = '/api/v1/team/calendar';

export function CalendarPage(): VNode {
  const query = useQuery(ROUTE, {});

  const save: CalendarProps['save'] = async change => {
    // Someone else may have changed the calendar since this page loaded it.
    const current = await request('get', ROUTE, {});
    const { time_zone } = await request('put', ROUTE, { body: { ...current, ...change(current) } });
    query.reload();
    if (time_zone === me.time_zone) return;
    me.time_zone = time_zone;
    // The zone in the URL would override the new one.
    navigate(currentUrl({ tz: time_zone }), { replace: true });
  };

  return (
    <Page title={t('Calendar')} subtitle={t('When your team works. Forecasts and “Needs attention” use it.')}>
      <Load query={query}>
        {calendar => (
          <>
            <WorkingWeek calendar={calendar} save={save} />
            <SpecialDays calendar={calendar} save={save} />
          </>
        )}
      </Load>
    </Page>
  );
}
