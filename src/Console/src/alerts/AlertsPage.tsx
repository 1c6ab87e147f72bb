import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import { request, type Schema } from '../api/client';
import { useQuery } from '../api/useQuery';
import { rich, t } from '../i18n/messages';
import { pageUrl, param } from '../shell/location';
import { Page } from '../shell/Page';
import { ActionButton } from '../ui/Form';
import { Banner, Empty, Load } from '../ui/Messages';
import { ScheduleCard } from './ScheduleCard';
import { SCHEDULE, SCHEDULES, type Schedule } from './states';
import './alerts.css';

const REFRESH_MS = 3000;

/** Each open card loads its chart, so only the first ones are open. */
const OPEN_MAX = 3;

/** A deleted alert keeps the place and the height of its card, so that no other one slides under the pointer. */
interface Deleted {
  schedule: Schedule;
  index: number;
  height: number;
}

export function AlertsPage(): VNode {
  const list = useQuery(SCHEDULES, {}, REFRESH_MS);
  const [deleted, setDeleted] = useState<Deleted[]>([]);

  async function restore({ name, definition }: Schedule): Promise<void> {
    await request('put', SCHEDULE, { path: { name }, body: definition });
    setDeleted(all => all.filter(({ schedule }) => schedule.name !== name));
    list.reload();
  }

  function renderCards(schedules: Schedule[], notifications: Schema<'Notifications'>): VNode[] {
    const rows: (Deleted | { schedule: Schedule; height?: undefined })[] = schedules
      .filter(({ name }) => !deleted.some(({ schedule }) => schedule.name === name))
      .map(schedule => ({ schedule }));
    for (const row of deleted.toSorted((a, b) => a.index - b.index)) rows.splice(row.index, 0, row);
    return rows.map(({ schedule, height }, index) =>
      height === undefined ? (
        <ScheduleCard
          key={schedule.name}
          schedule={schedule}
          isLinked={schedule.name === param('name')}
          startsOpen={index < OPEN_MAX && schedule.state === 'firing'}
          notifiesOfUsers={!notifications.is_set_up || notifications.includes_users}
          onChanged={list.reload}
          onDeleted={pixels => setDeleted(all => [...all, { schedule, index, height: pixels }])}
        />
      ) : (
        <div key={schedule.name} class="card schedule" style={{ minHeight: `${height}px` }} role="status">
          <p>{t('The alert {name} was deleted.', { name: schedule.title ?? schedule.name })}</p>
          <p class="muted small">{t('Undo creates it as a new alert, without its history and its known senders.')}</p>
          <ActionButton onClick={() => restore(schedule)}>{t('Undo')}</ActionButton>
        </div>
      ),
    );
  }

  return (
    <Page title={t('Alerts')}>
      <Load query={list}>
        {({ schedules, notifications }) => (
          <>
            <Headline schedules={schedules} />
            <NotificationStatus {...notifications} />
            {renderCards(schedules, notifications)}
          </>
        )}
      </Load>
    </Page>
  );
}

function Headline({ schedules }: { schedules: Schedule[] }): VNode {
  const isFiring = ({ state, groups }: Schedule): boolean => [{ state }, ...groups].some(one => one.state === 'firing');
  const firing = schedules.filter(isFiring).length;
  const failing = schedules.filter(({ state }) => state === 'failing').length;
  const failures = t("{count, plural, one {# alert} other {# alerts}} can't check the data.", { count: failing });
  const hint = rich('To add one, open a chart under <link>Events</link> and choose “Alert when…”.', {
    link: text => <a href={pageUrl('events')}>{text}</a>,
  });
  if (schedules.length === 0) return <Empty title={t('No alerts yet')}>{hint}</Empty>;
  if (firing > 0)
    return (
      <Banner tone="bad" title={t('{count, plural, one {# alert is} other {# alerts are}} firing.', { count: firing })}>
        {failing > 0 && failures}
      </Banner>
    );
  if (failing > 0) return <Banner tone="warn" title={failures} />;
  return (
    <Banner tone="good" title={t('No alert is firing.')}>
      {hint}
    </Banner>
  );
}

function NotificationStatus({ is_set_up, is_failing }: Schema<'Notifications'>): VNode | null {
  if (is_failing)
    return (
      <Banner tone="warn">{t("Nobody is notified, because Alertmanager can't be reached. Ask an operator.")}</Banner>
    );
  return is_set_up ? null : (
    <p class="muted">
      {t("Notifications aren't set up, so alerts appear only on this page. An operator can connect Alertmanager.")}
    </p>
  );
}
