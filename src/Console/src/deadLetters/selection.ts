// Which dead letters a page shows, and which ones an action applies to.
import type { Input, Schema } from '../api/client';
import { pageUrl, param } from '../shell/location';
import { formatCode } from '../ui/format';

export type Filter = NonNullable<Input<'get', '/api/v1/ops/dead-letters/groups'>['query']>;
export type Group = Schema<'DeadLetterGroup'>;
export type DeadLetter = Schema<'StoredDeadLetter'>;
export type Position = Schema<'DeadLetterPosition'>;

/** The reasons whose codes don't explain themselves. */
const CAUSES: Record<string, string> = {
  conflicting_duplicate: 'Already used by a different event',
  influx_refused: 'Rejected by InfluxDB',
  invalid_utf8: 'Not UTF-8 text',
  killed_processor: 'Crashed the processors',
  malformed_json: 'Not valid JSON',
  not_an_object: 'Not a JSON object',
  store_refused: 'Rejected by PostgreSQL',
  switched_off: 'Redirected by a traffic rule',
};

/** The part of the fingerprint after the reason, which is usually a field's name. */
export function subjectOf({ fingerprint }: Group | DeadLetter): string {
  return fingerprint.split(':').slice(1).join(':');
}

export function causeOf(item: Group | DeadLetter): string {
  return [CAUSES[item.reason] ?? formatCode(item.reason), subjectOf(item)].filter(Boolean).join(': ');
}

/** The filter of the list of causes. It also applies within a group. */
export function listFilter(): Filter {
  return { state: param('state') === 'closed' ? 'closed' : undefined, user_id: param('user') };
}

/** `of` names the tenant, because the parameter `tenant` would switch the whole console to it. */
export function groupUrl(group: Group | DeadLetter, { state, user_id: user }: Filter = listFilter()): string {
  const { fingerprint, reason, consumer, kind, stage, tenant } = group;
  return pageUrl('dead-letters', { fingerprint, reason, consumer, kind, stage, of: tenant, state, user });
}

export function groupFilter(group: Group): Filter {
  const { fingerprint, reason, consumer, kind, stage, tenant } = group;
  // Without the end, an action would include records that failed after the group was counted.
  const to = new Date(Date.parse(group.last) + 1).toISOString();
  return { ...listFilter(), fingerprint, reason, consumer, kind, stage, tenant: tenant ?? undefined, to } as Filter;
}

export function recordUrl(position: Position): string {
  return pageUrl('dead-letters', positionOf(position));
}

export function positionOf({ consumer, topic_id, partition, offset }: Position): Position {
  return { consumer, topic_id, partition, offset };
}
