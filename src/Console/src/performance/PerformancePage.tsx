import type { VNode } from 'preact';
import type { Schema } from '../api/client';
import { useQuery } from '../api/useQuery';
import { Page } from '../shell/Page';
import { Card } from '../ui/Card';
import { formatCount, formatTime } from '../ui/format';
import { Banner, Load } from '../ui/Messages';
import { Trends } from './Trends';
import { Forecasts, Score, TuningSteps } from './tables';

/** Processes take a snapshot once a minute by default, and each request reads up to 8,000 snapshots. */
const REFRESH_MS = 30_000;

export function PerformancePage(): VNode {
  const advice = useQuery('/api/v1/ops/advice', {}, REFRESH_MS);
  const { data, error, reload } = advice;
  return (
    <Page title="Performance" subtitle={data && `All tenants · updated at ${formatTime(data.at)}`}>
      {/* After a failed refresh, the last response must not keep saying that nothing limits the pipeline. */}
      <Load query={error ? { error, reload } : advice}>
        {data => (
          <>
            <Summary advice={data} />
            <Score advice={data} />
            <Trends advice={data} onChange={reload} />
            <Forecasts forecasts={data.forecasts} />
            <TuningSteps steps={data.tuning_steps} />
          </>
        )}
      </Load>
    </Page>
  );
}

/** The page's answer: the bottleneck with its evidence and one change, or the headroom. */
function Summary({ advice }: { advice: Schema<'Advice'> }): VNode {
  const { state, summary, bottleneck } = advice;
  // A bottleneck's summary is one sentence, but it may quote a tenant name that contains a period.
  const [title, ...details] = bottleneck ? [summary] : summary.split(/(?<=\.) /);
  const missed = advice.objectives.filter(objective => objective.holds === false).length;
  const urgent = advice.forecasts.filter(forecast => forecast.is_urgent);
  return (
    <>
      <Banner tone={bottleneck ? 'warn' : state === 'ok' ? 'good' : 'neutral'} title={title?.replace(/\.$/, '')}>
        {details.join(' ')}
        {bottleneck && (
          <>
            {bottleneck.evidence.map(line => (
              <p key={line}>{line}</p>
            ))}
            {bottleneck.process && <p class="muted small">{`Measured by ${bottleneck.process}`}</p>}
          </>
        )}
      </Banner>
      {!bottleneck && missed > 0 && (
        <Banner tone="warn">{formatCount(missed, 'objective was', 'objectives were')} missed in the last hour.</Banner>
      )}
      {bottleneck && (
        <Card title="What to change">
          <p>{bottleneck.change}</p>
        </Card>
      )}
      {urgent.length > 0 && (
        <Banner tone="bad">
          {urgent.map(({ summary, address }) => (
            <p key={summary + address}>{address ? `${summary} (${address})` : summary}</p>
          ))}
        </Banner>
      )}
    </>
  );
}
