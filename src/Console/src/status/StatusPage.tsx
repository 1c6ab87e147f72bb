import type { VNode } from 'preact';
import { ApiError } from '../api/ApiError';
import { request } from '../api/client';
import { useAsync, useQuery } from '../api/useQuery';
import { t } from '../i18n/messages';
import { Page } from '../shell/Page';
import { Card } from '../ui/Card';
import { formatTime } from '../ui/format';
import { Banner, Load } from '../ui/Messages';
import { Headline } from './Headline';
import { History } from './History';
import { Incidents } from './Incidents';
import type { Overview } from './names';
import { PartDetails } from './PartDetails';
import { Picture } from './Picture';
import { Problems } from './Problems';
import { TrafficRules } from './TrafficRules';
import './status.css';

const REFRESH_MS = 5000;
const TIMEOUT_MS = 30_000;

/** No response at all, or the error of a proxy in front of Ingest. */
const UNREACHABLE = [0, 502, 504];

export function StatusPage(): VNode {
  // Without a timeout, an Ingest that hangs would leave its last response on the page.
  const query = useAsync(
    'overview',
    signal => request('get', '/api/v1/ops/overview', {}, AbortSignal.any([signal, AbortSignal.timeout(TIMEOUT_MS)])),
    REFRESH_MS,
  );
  const { error, data, reload } = query;
  const updated = data && t('All tenants · updated at {time}', { time: formatTime(data.at, true) });
  return (
    <Page title={t('Status')} controls={updated && <p class="muted">{updated}</p>}>
      {error instanceof ApiError && UNREACHABLE.includes(error.status) ? (
        <Banner tone="bad" title={t("Ingest isn't responding. It may accept no events over HTTP.")}>
          {t('Check your connection, and then start Ingest. Kafka producers and the processors work without it.')}
        </Banner>
      ) : (
        // After a failed refresh, the last response must not keep saying that everything is stored.
        <Load query={error ? { error, reload } : query}>
          {overview => <Status overview={overview} reload={reload} />}
        </Load>
      )}
    </Page>
  );
}

function Status({ overview, reload }: { overview: Overview; reload: () => void }): VNode {
  const { problems } = overview;
  const hasPostgres = overview.processors !== null;
  const rules = useQuery('/api/v1/ops/switches', hasPostgres ? {} : null, REFRESH_MS);
  const hasIncidents = problems.some(({ cause }) => cause === 'records_lost');
  const incidents = useQuery('/api/v1/ops/incidents', hasIncidents ? {} : null, REFRESH_MS);
  const reloadAll = (): void => {
    for (const query of [{ reload }, rules, incidents]) query.reload();
  };
  return (
    <>
      <Headline overview={overview} />
      <Picture overview={overview} />
      <History overview={overview} />
      {problems.length > 0 && (
        <div id="findings">
          <Card title={t('Findings')}>
            <Problems problems={problems} overview={overview} />
          </Card>
        </div>
      )}
      <Incidents query={incidents} onChange={reloadAll} />
      <TrafficRules query={rules} onChange={reloadAll} />
      <PartDetails overview={overview} />
    </>
  );
}
