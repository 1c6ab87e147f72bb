import type { VNode } from 'preact';
import { useRef } from 'preact/hooks';
import { download, type Schema } from '../api/client';
import { canCorrect, canManage, canSeeTeam, me } from '../api/identity';
import { useLiveQuery } from '../api/useLiveQuery';
import { type Query, useQuery } from '../api/useQuery';
import { t } from '../i18n/messages';
import { CorrectionHint } from '../imports/CorrectionHint';
import type { WorkFilter } from '../imports/UncountedWork';
import { matchingPeople, NoPeople, PersonSearch } from '../people/search';
import { TeamFilter } from '../people/TeamFilter';
import { Filters } from '../shell/Filters';
import { lazy } from '../shell/lazy';
import { currentUrl, pageUrl, param } from '../shell/location';
import { Page } from '../shell/Page';
import { selectedProject, selectedWindow } from '../shell/selection';
import { ActionButton } from '../ui/Form';
import { formatWindow, localDate } from '../ui/format';
import { Icon } from '../ui/Icon';
import { Load } from '../ui/Messages';
import { Table } from '../ui/Table';
import { Completeness } from './Completeness';
import { Days, type Selection } from './Days';
import { PayForm, selectedPay } from './PayForm';
import { personColumns, Totals } from './totals';

type Summary = Schema<'TimesheetSummary'>;

const DEFAULT_PERIOD = 'last_month';

const AddEntry = lazy(async () => (await import('./Corrections')).AddEntry);
const CorrectableDays = lazy(async () => (await import('./Corrections')).CorrectableDays);
const Uncounted = lazy(async () => (await import('./Corrections')).Uncounted);

export function TimesheetPage(): VNode {
  const user = me.user_id ?? param('user');
  const selection: Selection = {
    ...selectedWindow(DEFAULT_PERIOD),
    project_id: selectedProject(),
    user_id: user,
    team: user ? undefined : param('team'),
  };
  const summary = useSummary(selection);
  const isOther = user !== undefined && canSeeTeam();
  const filter = summary.data && canCorrect() && filterOf(summary.data, selection);
  // With stored rates, only Pay says what to pay.
  const hasRates = !!useQuery('/api/v1/pay/rates', canManage('pay') ? {} : null).data?.rates.length;
  const tools = (
    <div class="row spread">
      {hasRates && selectedPay().rate === undefined ? (
        <a href={pageUrl('pay', { user, month: summary.data && filterOf(summary.data, selection).from.slice(0, 7) })}>
          {t('See the amounts under Pay')}
        </a>
      ) : (
        <PayForm />
      )}
      <div class="row">
        {summary.data?.people[0] && <Downloads summary={summary.data} selection={selection} isPrimary={!hasRates} />}
        {filter && <AddEntry filter={filter} />}
      </div>
    </div>
  );

  return (
    <Page
      title={isOther ? t('Timesheet of {name}', { name: summary.data?.people[0]?.user_label ?? user }) : t('Timesheet')}
      subtitle={summary.data ? formatWindow(summary.data.window) : '\u00A0'}
      parent={isOther ? { label: t('Everyone'), href: currentUrl({ user: null }) } : undefined}
      controls={
        <>
          {!user && <TeamFilter />}
          <Filters defaultPeriod={DEFAULT_PERIOD} />
        </>
      }
    >
      <Load query={summary}>
        {data => (
          <>
            {data.people.length > 0 && <Totals summary={data} />}
            {!summary.error && (data.people.length > 0 || !data.is_complete || user || !!data.events_not_accepted) && (
              <Completeness summary={data} />
            )}
            {canSeeTeam()
              ? tools
              : data.people.length > 0 && (
                  <details class="timesheet-tools">
                    <summary>{t('Estimate pay or download')}</summary>
                    {tools}
                  </details>
                )}
            {data.uncounted.rows > 0 && filter && <Uncounted filter={filter} />}
            {user && filter ? (
              <CorrectableDays total={data.total} selection={selection} filter={filter} />
            ) : user ? (
              <Days total={data.total} selection={selection} />
            ) : (
              <Table
                title={t('Totals by person')}
                subtitle={
                  filter && data.people.length > 0 && t('Choose a person to see their days and correct imported rows.')
                }
                actions={data.people.length > 0 && <PersonSearch />}
                columns={personColumns(data)}
                rows={matchingPeople(data.people)}
                empty={<NoPeople isSearch={data.people.length > 0} />}
              />
            )}
            {!filter && canSeeTeam() && !me.project_id && <CorrectionHint />}
          </>
        )}
      </Load>
    </Page>
  );
}

/** Keeps the page in place while a rate is typed. Amounts are blank until those for the new rate arrive. */
function useSummary(selection: Selection): Query<Summary> {
  const summary = useLiveQuery('/api/v1/stats/timesheet/summary', { query: { ...selection, ...selectedPay() } });
  const key = JSON.stringify(selection);
  const last = useRef<{ key: string; data: Summary }>(null);
  if (summary.data) last.current = { key, data: summary.data };
  if (summary.data || last.current?.key !== key) return summary;
  const { data } = last.current;
  const people = data.people.map(person => ({ ...person, amount: null }));
  return { ...summary, data: { ...data, people, total: { ...data.total, amount: null } } };
}

function filterOf({ window }: Summary, { tz, user_id, project_id }: Selection): WorkFilter {
  return { from: localDate(window.from ?? 0), to: localDate(Date.parse(window.to ?? '') - 1), tz, user_id, project_id };
}

function Downloads({
  summary,
  selection,
  isPrimary,
}: {
  summary: Summary;
  selection: Selection;
  isPrimary: boolean;
}): VNode {
  const { from, to } = filterOf(summary, selection);
  const name = `${selection.team ? `${selection.team}-` : ''}${from}-to-${to}`;
  const query = { ...selection, format: 'xlsx' } as const;
  const saveTotals = (): Promise<void> =>
    download('/api/v1/stats/timesheet/summary', { query: { ...query, ...selectedPay() } }, `timesheet-${name}.xlsx`);
  const saveDays = (): Promise<void> => download('/api/v1/stats/timesheet', { query }, `timesheet-days-${name}.xlsx`);
  return (
    <>
      <ActionButton class={isPrimary ? 'primary' : undefined} onClick={saveTotals}>
        <Icon name="download" /> {t('Download XLSX')}
      </ActionButton>
      <ActionButton onClick={saveDays}>
        <Icon name="download" /> {t('XLSX by day')}
      </ActionButton>
    </>
  );
}
