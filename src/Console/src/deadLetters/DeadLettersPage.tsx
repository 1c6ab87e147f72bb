import type { VNode } from 'preact';
import { useQuery } from '../api/useQuery';
import { pageUrl, param, setParams } from '../shell/location';
import { Page } from '../shell/Page';
import { TenantNotice } from '../shell/TenantNotice';
import { Choice } from '../ui/Form';
import { formatCount, formatDateTime } from '../ui/format';
import { Banner, Load } from '../ui/Messages';
import { type Column, Table } from '../ui/Table';
import { GroupPage } from './GroupPage';
import { RecordPage } from './RecordPage';
import { causeOf, type Group, groupUrl, listFilter } from './selection';

const COLUMNS: Column<Group>[] = [
  { label: 'Cause', value: causeOf, cell: g => <a href={groupUrl(g)}>{causeOf(g)}</a>, wraps: true },
  {
    label: 'Records',
    definition: 'Dead letters of one tenant with this cause.',
    isNumber: true,
    isAnswer: true,
    value: g => g.count,
  },
  { label: 'Tenant', value: g => g.tenant },
  { label: 'Consumer', value: g => g.consumer },
  { label: 'First failed', value: g => g.first, cell: g => formatDateTime(g.first) },
  { label: 'Last failed', value: g => g.last, cell: g => formatDateTime(g.last) },
  { label: 'Fingerprint', value: g => g.fingerprint, isDownloadOnly: true },
];

export function DeadLettersPage(): VNode {
  if (param('offset')) return <RecordPage key={location.search} />;
  return param('fingerprint') ? <GroupPage key={location.search} /> : <CausesPage />;
}

function CausesPage(): VNode {
  const filter = listFilter();
  const query = useQuery('/api/v1/ops/dead-letters/groups', { query: { ...filter, by_tenant: true, limit: 500 } }, 1e4);
  const state = filter.state ?? 'open';
  const ofUser = filter.user_id ? ` of ${filter.user_id}` : '';
  return (
    <Page
      title="Dead letters"
      subtitle="Records that couldn't be processed. Pipeline keeps them, so you can fix them and send them again."
      controls={
        <Choice
          label="State"
          options={[
            ['open', 'Open'],
            ['closed', 'Closed'],
          ]}
          value={state}
          onChange={state => setParams({ state })}
        />
      }
    >
      <TenantNotice />
      <Load query={query}>
        {({ groups, total, more }) => (
          <>
            <Banner
              tone={filter.state ? 'neutral' : total ? 'warn' : 'good'}
              title={`${total ? formatCount(total, `${state} dead letter`) : `No ${state} dead letters`}${ofUser}`}
              action={
                ofUser && (
                  <a class="button" href={pageUrl('dead-letters')}>
                    Show everyone's
                  </a>
                )
              }
            >
              {filter.state ? (
                'A dead letter is closed when its event is stored or it is discarded. Discarded ones can be redriven.'
              ) : total ? (
                'Open a cause to fix, redrive or discard its records.'
              ) : (
                <>
                  If an event is missing, <a href={pageUrl('search')}>search for it</a>.
                </>
              )}
            </Banner>
            {total > 0 && (
              <Table
                title="Causes"
                subtitle={more && 'Only the 500 most frequent causes are listed.'}
                columns={COLUMNS}
                rows={groups}
                empty={null}
              />
            )}
          </>
        )}
      </Load>
    </Page>
  );
}
