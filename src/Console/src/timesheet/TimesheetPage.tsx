import type { VNode } from 'preact';
import { download, type Schema } from '../api/client';
import { canSeeTeam, me } from '../api/identity';
import { useQuery } from '../api/useQuery';
import { matchingPeople, NoPeople, PersonSearch } from '../people/search';
import { Filters } from '../shell/Filters';
import { Incomplete } from '../shell/Incomplete';
import { currentUrl, pageUrl, param } from '../shell/location';
import { Page } from '../shell/Page';
import { selectedProject, selectedWindow, type WindowParams } from '../shell/selection';
import { ActionButton } from '../ui/Form';
import { formatCount, formatDate, formatNumber, formatWindow, localDate, personName } from '../ui/format';
import { Icon } from '../ui/Icon';
import { Banner, Load } from '../ui/Messages';
import { Stat, Stats } from '../ui/Stat';
import { type Column, Table } from '../ui/Table';
import { PayForm, selectedPay } from './PayForm';

type Summary = Schema<'TimesheetSummary'>;
type Selection = WindowParams & { project_id?: string; user_id?: string };
type Work = Omit<Schema<'TimesheetTotals'>, 'amount'>;

const DEFAULT_PERIOD = 'last_month';

const AMOUNT = {
  label: 'Amount',
  definition:
    "The rate times the unrounded hours or the chosen count, rounded to two decimal places for each person. Accepted tasks include those accepted after a fix. The total is the sum of people's amounts.",
};

const COUNTS = [
  ['Submitted', 'tasks_submitted'],
  ['Accepted', 'tasks_accepted'],
  ['Fixed', 'tasks_fixed'],
  ['Returned', 'tasks_returned'],
  ['Reviewed', 'tasks_reviewed'],
  ['Annotations', 'annotations_completed'],
] as const;

const WORK_COLUMNS: Column<Work>[] = [
  {
    label: 'Hours',
    metric: 'active_time_s',
    isNumber: true,
    value: row => row.active_hours,
    cell: row => formatNumber(row.active_hours, 2),
  },
  ...COUNTS.map(([label, metric]) => ({ label, metric, isNumber: true, value: (row: Work) => row[metric] })),
];

const PERSON_COLUMNS: Column<Schema<'TimesheetPerson'>>[] = [
  {
    label: 'Person',
    value: personName,
    cell: p => (
      <a href={currentUrl({ user: p.user_id, name: null })}>
        <bdi>{personName(p)}</bdi>
      </a>
    ),
  },
  { label: 'User id', value: p => p.user_id, isDownloadOnly: true },
  { ...AMOUNT, isNumber: true, value: p => p.amount, cell: p => <strong>{formatNumber(p.amount, 2)}</strong> },
  ...WORK_COLUMNS,
];

export function TimesheetPage(): VNode {
  const user = me.user_id ?? param('user');
  const selection: Selection = { ...selectedWindow(DEFAULT_PERIOD), project_id: selectedProject(), user_id: user };
  const summary = useQuery('/api/v1/stats/timesheet/summary', { query: { ...selection, ...selectedPay() } });
  const isOther = user !== undefined && canSeeTeam();

  return (
    <Page
      title={isOther ? `Timesheet of ${summary.data?.people[0]?.user_name ?? user}` : 'Timesheet'}
      subtitle={summary.data ? formatWindow(summary.data.window) : '\u00A0'}
      parent={isOther ? { label: 'Everyone', href: currentUrl({ user: null }) } : undefined}
      controls={<Filters defaultPeriod={DEFAULT_PERIOD} />}
    >
      <div class="row spread">
        <PayForm />
        {summary.data?.people[0] && <Downloads summary={summary.data} selection={selection} />}
      </div>
      <Load query={summary}>
        {data => (
          <>
            {(data.people.length > 0 || !data.is_complete || user || !!data.events_not_accepted) && (
              <Completeness summary={data} />
            )}
            {data.people.length > 0 && <Totals summary={data} />}
            {user ? (
              <Days selection={selection} />
            ) : (
              <Table
                title="Totals by person"
                actions={data.people.length > 0 && <PersonSearch />}
                columns={PERSON_COLUMNS.filter(column => column.label !== AMOUNT.label || data.rate !== null)}
                rows={matchingPeople(data.people)}
                empty={<NoPeople isSearch={data.people.length > 0} />}
              />
            )}
          </>
        )}
      </Load>
    </Page>
  );
}

function Completeness({ summary }: { summary: Summary }): VNode {
  const notAccepted = summary.events_not_accepted ? (
    <p>
      Rejected or dropped on the way in this period: {formatCount(summary.events_not_accepted, 'event')} of the whole
      team. Work that wasn't sent again is missing. <a href={pageUrl('sources')}>Open sources</a>
    </p>
  ) : null;
  if (summary.is_complete)
    return notAccepted ? (
      <Banner tone="accent" title="This timesheet has all work that arrived">
        {notAccepted}
      </Banner>
    ) : (
      <Banner tone="good" title="This timesheet is complete">
        The period is over, and no work is waiting to be stored.
      </Banner>
    );
  return (
    <Incomplete title="This timesheet may be incomplete" reasons={summary.incomplete_reasons} isHeadline>
      {notAccepted}
    </Incomplete>
  );
}

function Totals({ summary: { total, rate, pay_by } }: { summary: Summary }): VNode {
  return (
    <Stats>
      <Stat
        {...AMOUNT}
        value={formatNumber(total.amount, 2)}
        note={rate === null ? 'Enter a rate above' : pay_by === 'hour' && 'From unrounded hours'}
      />
      <Stat label="Hours" metric="active_time_s" value={formatNumber(total.active_hours, 2)} />
      <Stat label="Submitted" metric="tasks_submitted" value={formatNumber(total.tasks_submitted)} />
      <Stat
        label="Accepted"
        metric="tasks_accepted"
        value={formatNumber(total.tasks_accepted)}
        note={total.tasks_fixed > 0 && `and ${formatNumber(total.tasks_fixed)} after a fix`}
      />
      <Stat label="Reviewed" metric="tasks_reviewed" value={formatNumber(total.tasks_reviewed)} />
    </Stats>
  );
}

function Downloads({ summary: { window }, selection }: { summary: Summary; selection: Selection }): VNode {
  const dates = `${localDate(window.from ?? 0)}-to-${localDate(Date.parse(window.to ?? '') - 1)}`;
  const query = { ...selection, format: 'xlsx' } as const;
  const saveTotals = (): Promise<void> =>
    download('/api/v1/stats/timesheet/summary', { query: { ...query, ...selectedPay() } }, `timesheet-${dates}.xlsx`);
  const saveDays = (): Promise<void> => download('/api/v1/stats/timesheet', { query }, `timesheet-days-${dates}.xlsx`);
  return (
    <div class="row">
      <ActionButton class="primary" onClick={saveTotals}>
        <Icon name="download" /> Download XLSX
      </ActionButton>
      <ActionButton onClick={saveDays}>
        <Icon name="download" /> XLSX by day
      </ActionButton>
    </div>
  );
}

function Days({ selection }: { selection: Selection }): VNode {
  const days = useQuery('/api/v1/stats/timesheet', { query: { ...selection, format: 'json' } });
  const columns: Column<Schema<'TimesheetRow'>>[] = [
    {
      label: 'Day',
      value: row => row.date,
      cell: ({ user_id, date }) => (
        <a href={pageUrl('person', { user: user_id, day: date })}>{formatDate(date, { weekday: 'short' })}</a>
      ),
    },
    { label: 'User id', value: row => row.user_id, isDownloadOnly: true },
    ...WORK_COLUMNS,
    { label: 'Projects', value: row => row.project_name ?? row.project_id, wraps: true },
  ];
  return (
    <Load query={days}>
      {rows => <Table title="Days" columns={columns} rows={rows} pageSize={31} empty={<NoPeople isSearch={false} />} />}
    </Load>
  );
}
