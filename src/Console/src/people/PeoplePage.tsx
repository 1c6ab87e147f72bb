import type { VNode } from 'preact';
import type { Schema } from '../api/client';
import { useQuery } from '../api/useQuery';
import { Filters } from '../shell/Filters';
import { PersonLink } from '../shell/links';
import { Page } from '../shell/Page';
import { selectedProject, selectedWindow } from '../shell/selection';
import { formatHours, formatNumber, formatWindow, personName } from '../ui/format';
import { Empty, Load } from '../ui/Messages';
import { Stat, Stats } from '../ui/Stat';
import { type Column, Table } from '../ui/Table';

const COLUMNS: Column<Schema<'Person'>>[] = [
  { label: 'Person', value: personName, cell: p => <PersonLink id={p.user_id} name={p.user_name} /> },
  {
    label: 'Hours',
    metric: 'active_time_s',
    isNumber: true,
    value: p => p.active_time_s,
    cell: p => formatHours(p.active_time_s),
  },
  { label: 'Submitted', metric: 'tasks_submitted', isNumber: true, value: p => p.tasks_submitted },
];

export function PeoplePage(): VNode {
  const people = useQuery('/api/v1/stats/people', { query: { ...selectedWindow(), project_id: selectedProject() } });
  return (
    <Page title="People" subtitle={people.data && formatWindow(people.data.window)} controls={<Filters />}>
      <Load query={people}>
        {({ total, people }) => (
          <>
            <Stats>
              <Stat label="Hours" metric="active_time_s" value={formatHours(total.active_time_s)} />
              <Stat label="Submitted" metric="tasks_submitted" value={formatNumber(total.tasks_submitted)} />
            </Stats>
            <Table
              title="People"
              columns={COLUMNS}
              rows={people}
              empty={<Empty title="No work">Choose another period.</Empty>}
            />
          </>
        )}
      </Load>
    </Page>
  );
}
