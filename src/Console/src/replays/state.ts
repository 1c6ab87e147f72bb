import type { Schema } from '../api/client';
import { formatCount, formatDuration } from '../ui/format';
import type { Tone } from '../ui/Messages';

export type Replay = Schema<'ReplayResponse'>;

export const REFRESH_MS = 2000;

export function isPartial(replay: Replay): boolean {
  return Boolean(replay.from ?? replay.to ?? replay.from_offsets ?? replay.to_offsets ?? replay.topics);
}

/** While events keep arriving, a replay is always one batch behind, which takes it less than a second. */
export function hasCaughtUp(replay: Replay): boolean {
  return replay.state === 'running' && (replay.left === 0 || replay.left_s === 0);
}

export function formatLimit({ longest_duration_s: seconds }: Replay): string | null {
  return seconds === null ? null : formatDuration(seconds);
}

export function describeState(replay: Replay): [label: string, tone: Tone, explanation: string] {
  if (replay.state === 'live') return ['Live', 'good', 'All statistics come from this replay.'];
  if (replay.state === 'refused') return ['Rejected', 'bad', 'Discard it and start another one.'];
  if (replay.state === 'discarding') return ['Discarding', 'neutral', 'Its data is being deleted.'];
  if (replay.error) return ['Blocked', 'bad', ''];
  if (replay.state === 'requested' && replay.repair && !replay.repair.version)
    return ['Repairing', 'accent', `${formatCount(replay.repair.checked, 'event')} checked so far.`];
  if (replay.state === 'requested') return ['Starting', 'accent', 'It is waiting for a processor.'];
  if (replay.is_rolled_back)
    return [
      'Rolled back',
      'neutral',
      'Its promotion was undone. It keeps receiving events for 7 days, so you can promote it again.',
    ];
  if (replay.replaced_at) return ['Replaced', 'neutral', 'It keeps receiving events for 7 days, so you can roll back.'];
  if (!hasCaughtUp(replay)) {
    const time = replay.left_s ? `, about ${formatDuration(replay.left_s)}` : '';
    return ['Replaying', 'accent', `${formatCount(replay.left, 'record')} left${time}.`];
  }
  return [
    'Caught up',
    'good',
    isPartial(replay) ? "A partial replay can't be promoted." : 'Check the changes, then promote it.',
  ];
}
