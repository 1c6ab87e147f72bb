import type { VNode } from 'preact';
import { request } from '../api/client';
import { useAsync, useQuery } from '../api/useQuery';
import { Incomplete } from '../shell/Incomplete';
import { pageUrl } from '../shell/location';
import { Page } from '../shell/Page';
import { formatNumber, formatTime } from '../ui/format';
import { Load } from '../ui/Messages';
import { Stat, Stats } from '../ui/Stat';
import { Findings } from './Findings';
import { Incidents } from './Incidents';
import { Instances } from './Instances';
import { Parts } from './Parts';
import { TrafficRules } from './TrafficRules';
import { Verdict } from './Verdict';

const REFRESH_MS = 5000;
const TIMEOUT_MS = 30_000;

export function StatusPage(): VNode {
  // Without a timeout, an Ingest that hangs would leave its last response on the page.
  const status = useAsync(
    'status',
    signal => request('get', '/api/v1/ops/status', {}, AbortSignal.any([signal, AbortSignal.timeout(TIMEOUT_MS)])),
    REFRESH_MS,
  );
  // The findings cost the server more.
  const findings = useQuery('/api/v1/ops/findings', {}, 2 * REFRESH_MS);
  const hasPostgres = status.data?.cause !== 'postgres_unavailable';
  const rules = useQuery('/api/v1/ops/switches', hasPostgres ? {} : null, REFRESH_MS);
  const incidents = useQuery('/api/v1/ops/incidents', hasPostgres ? {} : null, REFRESH_MS);
  const instances = useQuery('/api/v1/ops/instances', {}, REFRESH_MS);
  const isDropping = rules.data?.switches.some(rule => rule.kind === 'drop' || rule.kind === 'sample') ?? false;
  const reload = (): void => {
    for (const query of [status, findings, rules, incidents, instances]) query.reload();
  };
  return (
    <Page title="Status" subtitle={status.data && `All tenants · updated at ${formatTime(status.data.at)}`}>
      {/* After a failed refresh, the last response must not keep saying that everything is stored. */}
      <Load query={status.error ? { error: status.error, reload } : status}>
        {data => (
          <>
            <Verdict status={data} findings={findings.data?.findings.length ?? 0} isDropping={isDropping} />
            <Incomplete title="Reports may be incomplete" reasons={data.incomplete_reasons} isStatusPage />
            {hasPostgres && <Incidents query={incidents} onChange={reload} />}
            <Stats>
              <Stat
                label="Waiting"
                definition="Events that are in Kafka but not stored in PostgreSQL yet."
                value={formatNumber(data.events_behind)}
                note="events"
              />
              <Stat
                label="Arriving"
                definition="Events that reached Ingest's topic from any producer, over about 10 seconds."
                value={formatNumber(data.topics[0]?.rate_per_s, 1)}
                note="events per second"
              />
              <Stat
                label="Storing"
                definition="Events that events-postgres processed, over about 10 seconds."
                value={formatNumber(data.consumers[0]?.rate_per_s, 1)}
                note="events per second"
              />
              <Stat
                label="Dead letters"
                definition="Records of all tenants that failed and have not been redriven or discarded."
                value={formatNumber(data.open_dead_letters)}
                note={data.open_dead_letters ? <a href={pageUrl('dead-letters')}>See the causes</a> : 'open'}
              />
            </Stats>
            <Findings query={findings} />
            {hasPostgres && <TrafficRules query={rules} onChange={reload} />}
            <Parts status={data} />
            <Instances query={instances} />
          </>
        )}
      </Load>
    </Page>
  );
}
