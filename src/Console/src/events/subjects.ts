import type { Schema } from '../api/client';
import { t } from '../i18n/messages';
import { param } from '../shell/location';

/** Which events a query selects: those of a name, of a type, or of both. Work events have no name. */
export interface Subject {
  name?: string;
  type?: string;
}

export interface ListedSubject {
  subject: Subject;
  seen: Schema<'SeenEvent'>;
}

const TYPES = new Map([
  ['annotation', t('type::Annotations')],
  ['task_status', t('type::Task status')],
  ['tool_efficiency', t('type::Tool usage')],
  ['performance', t('type::Performance')],
  ['error', t('type::Errors')],
  ['backend_computation', t('type::Computations')],
  ['user_interaction', t('type::Interactions')],
  ['custom', t('Custom events')],
]);

/** The subject of the URL, if it has one. */
export function readSubject(): Subject | undefined {
  const [name, type] = [param('name'), param('type')];
  return name || type ? { name, type } : undefined;
}

export function subjectName({ name, type = '' }: Subject): string {
  return name ?? TYPES.get(type) ?? type;
}

/** The types of work events, and then the names. */
export function listSubjects({ types, events }: Schema<'EventList'>): ListedSubject[] {
  return [
    ...types.map(seen => ({ subject: { type: seen.name }, seen })),
    ...events.map(seen => ({ subject: { name: seen.name }, seen })),
  ];
}

/** The list has one entry for a name, whatever its type is. */
export function findListed(listed: ListedSubject[], { name, type }: Subject): ListedSubject | undefined {
  return listed.find(({ subject }) => (name ? subject.name === name : subject.type === type));
}

/** A name has no control characters, so it can't be mistaken for a type. */
export function subjectId({ name = '', type }: Subject): string {
  return type ? `${type}\t${name}` : name;
}
