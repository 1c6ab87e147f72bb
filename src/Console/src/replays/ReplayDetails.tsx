import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import { request } from '../api/client';
import { useQuery } from '../api/useQuery';
import { pageUrl, setParams } from '../shell/location';
import { Page } from '../shell/Page';
import { Card, Properties } from '../ui/Card';
import { Dialog } from '../ui/Dialog';
import { Form } from '../ui/Form';
import { formatCode, formatDate, formatDateTime, formatNumber } from '../ui/format';
import { Banner, Empty, Load } from '../ui/Messages';
import { Progress } from '../ui/Stat';
import { ReplayDiff } from './ReplayDiff';
import { describeState, formatLimit, hasCaughtUp, isPartial, REFRESH_MS, type Replay } from './state';

type Action = 'Promote' | 'Roll back' | 'Discard';

export function ReplayDetails({ name }: { name: string }): VNode {
  // A rollback needs the replaced revision too, so this reads the whole list.
  const list = useQuery('/api/v1/ops/replays', {}, REFRESH_MS);
  const [action, setAction] = useState<[Action, Replay]>();
  const replays = list.data?.replays ?? [];
  const replay = replays.find(other => other.name === name);
  const live = replays.find(other => other.state === 'live');

  function finish(): void {
    if (action?.[0] === 'Discard') setParams({ replay: null });
    setAction(undefined);
    list.reload();
  }

  return (
    <Page
      title={name}
      parent={{ label: 'Replays', href: pageUrl('replays') }}
      controls={
        replay &&
        actionsOf(replay, replays).map(([label, target]) => (
          <button
            key={label}
            type="button"
            class={label === 'Promote' ? 'primary' : undefined}
            onClick={() => setAction([label, target])}
          >
            {label}
          </button>
        ))
      }
    >
      <Load query={list}>
        {() =>
          replay ? (
            <Overview replay={replay} live={live} />
          ) : (
            <Empty title="No replay has this name">It may have been discarded. Go back to the list.</Empty>
          )
        }
      </Load>
      {action && (
        <Confirmation
          action={action[0]}
          replay={action[1]}
          live={live}
          onDone={finish}
          onClose={() => setAction(undefined)}
        />
      )}
    </Page>
  );
}

export function ReplayProgress({ replay: { name, passed, left } }: { replay: Replay }): VNode | null {
  return passed + left > 0 ? <Progress value={passed / (passed + left)} label={`Progress of ${name}`} /> : null;
}

/** Each action with the replay that it applies to. A rollback promotes a replaced revision, by default the latest. */
function actionsOf(replay: Replay, replays: Replay[]): [Action, Replay][] {
  const isReplaced = (other: Replay): boolean =>
    other.state === 'running' && other.replaced_at !== null && !other.is_rolled_back;
  if (replay.state === 'live')
    return replays
      .filter(isReplaced)
      .sort((a, b) => Date.parse(`${b.replaced_at}`) - Date.parse(`${a.replaced_at}`))
      .slice(0, 1)
      .map(previous => ['Roll back', previous]);
  if (replay.state === 'discarding') return [];
  const actions: Action[] = ['Discard'];
  if (replay.state === 'running' && !isPartial(replay)) actions.push(isReplaced(replay) ? 'Roll back' : 'Promote');
  return actions.map(action => [action, replay]);
}

function Overview({ replay, live }: { replay: Replay; live?: Replay }): VNode {
  const [label, tone, explanation] = describeState(replay);
  return (
    <>
      <Banner tone={tone} title={label}>
        {replay.error} {explanation} {label === 'Replaying' && <ReplayProgress replay={replay} />}
        {replay.replaced_at && live && (
          <p>
            All statistics now come from <a href={pageUrl('replays', { replay: live.name })}>{live.name}</a>, which
            counts events of up to {formatLimit(live)} as work.
          </p>
        )}
      </Banner>
      {replay.state === 'running' && <ReplayDiff name={replay.name} hasCaughtUp={hasCaughtUp(replay)} />}
      <Card title="Details">
        <Properties
          entries={[
            ['Records processed', formatNumber(replay.passed)],
            ['Records left', formatNumber(replay.left)],
            ['Created', formatDateTime(replay.requested_at)],
            ['Replaced', replay.replaced_at && formatDateTime(replay.replaced_at)],
            ['Longest duration', formatLimit(replay)],
            ['Repair', replay.repair && `${replay.repair.transform}.py`],
            [
              'Repairs events of',
              replay.repair && `${formatDateTime(replay.repair.from)} to ${formatDateTime(replay.repair.to)}`,
            ],
            ['Repairs tenant', replay.repair && (replay.repair.tenant ?? 'All')],
            ['From', replay.from ? formatDateTime(replay.from) : replay.from_offsets],
            ['To', replay.to ? formatDateTime(replay.to) : replay.to_offsets],
            ['Topics', replay.topics?.join(', ')],
            ['Recounts days from', replay.restated_from && formatDate(replay.restated_from.slice(0, 10))],
            ['InfluxDB points', replay.points && formatCode(replay.points)],
          ]}
        />
      </Card>
    </>
  );
}

interface ConfirmationProps {
  action: Action;
  replay: Replay;
  /** The first revision isn't listed until it has been replaced once. */
  live?: Replay;
  onDone: () => void;
  onClose: () => void;
}

function Confirmation({ action, replay, live, onDone, onClose }: ConfirmationProps): VNode {
  const { name } = replay;
  async function submit(values: Record<string, string>): Promise<void> {
    const [path, force] = [{ name }, action === 'Roll back' || 'force' in values];
    if (action === 'Discard') await request('delete', '/api/v1/ops/replays/{name}', { path });
    else await request('post', '/api/v1/ops/replays/{name}/promotion', { path, query: { force } });
    onDone();
  }

  return (
    <Dialog title={`${action === 'Roll back' ? 'Roll back to' : action} ${name}?`} onClose={onClose}>
      <Form submitLabel={action} isDestructive={action === 'Discard'} onSubmit={submit} onCancel={onClose}>
        <p>
          {action === 'Discard'
            ? "It stops and its data is deleted, so it can't become live. Live statistics and events stay as they are."
            : `The statistics of all tenants switch to ${name}, and InfluxDB's points are rewritten. You can undo this for 7 days.`}
        </p>
        {action !== 'Discard' && (
          <p>
            Events of up to <strong>{formatLimit(replay)}</strong> will count as work
            {live && live.longest_duration_s !== replay.longest_duration_s && `, instead of ${formatLimit(live)}`}.
          </p>
        )}
        {action === 'Promote' && replay.repair && (
          <p>
            <strong>The original events are gone after 7 days.</strong> Until then, a rollback restores them.
          </p>
        )}
        {action === 'Promote' && (
          <label>
            <input type="checkbox" name="force" /> Force it, even if more than 1% of the buckets differ
          </label>
        )}
      </Form>
    </Dialog>
  );
}
