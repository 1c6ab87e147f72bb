import { warnOnce } from './warnings.js';

/** The types of event that `trackEvent` accepts by name. */
export type EventType =
  | 'annotation'
  | 'task_status'
  | 'tool_efficiency'
  | 'user_interaction'
  | 'performance'
  | 'error'
  | 'backend_computation';

export type Fields = Record<string, unknown>;

/**
 * The short names of `trackEvent`: which event each becomes, and which field the name already says. In the rows of
 * `annotation` the caller's `type` is the kind of object: box, cuboid, mask.
 */
export const NAMES = {
  annotation_started: ['annotation', 'type', 'start'],
  annotation_created: ['annotation', 'type', 'create'],
  annotation_updated: ['annotation', 'type', 'update'],
  annotation_modified: ['annotation', 'type', 'modify'],
  annotation_completed: ['annotation', 'type', 'complete'],
  annotation_deleted: ['annotation', 'type', 'delete'],
  annotation_saved: ['annotation', 'type', 'save'],
  task_created: ['task_status', 'type', 'create'],
  task_assigned: ['task_status', 'type', 'assign'],
  task_started: ['task_status', 'type', 'start'],
  task_paused: ['task_status', 'type', 'pause'],
  task_resumed: ['task_status', 'type', 'resume'],
  task_completed: ['task_status', 'type', 'complete'],
  task_submitted: ['task_status', 'type', 'submit'],
  task_modified: ['task_status', 'type', 'modify'],
  task_skipped: ['task_status', 'type', 'skip'],
  task_accepted: ['task_status', 'type', 'mark_valid'],
  task_returned: ['task_status', 'type', 'mark_invalid'],
  loaded: ['tool_efficiency', 'action', 'load'],
  frame_switched: ['tool_efficiency', 'action', 'frame_switch'],
  saved: ['tool_efficiency', 'action', 'save'],
  undone: ['tool_efficiency', 'action', 'undo'],
} as const satisfies Record<string, readonly [EventType, string, string]>;

export type EventName = keyof typeof NAMES | EventType;

export const TYPES: readonly string[] = [
  'annotation',
  'task_status',
  'tool_efficiency',
  'user_interaction',
  'performance',
  'error',
  'backend_computation',
];

/** The event that a name becomes, and the field that it already says. */
export type Meaning = readonly [type: EventType | 'custom', field?: string, value?: string];

/**
 * A name of the table, a type of event (then the fields are already the contract's), or any other word, which is what
 * the user did.
 */
export function meaningOf(name: string): Meaning {
  if (Object.hasOwn(NAMES, name)) return NAMES[name as keyof typeof NAMES];
  return TYPES.includes(name) ? [name as EventType] : ['user_interaction', 'action', name];
}

/** @param fields Of the caller; they are changed. */
export function translate([type, field, value]: Meaning, fields: Fields): Fields {
  if (!field) return fields;
  if (type === 'annotation') fields.annotationType ??= fields.type;
  if (![value, type === 'custom' ? value : fields.annotationType].includes(fields[field] ?? value))
    warnOnce(`${field} of '${value}' is not recorded`);
  fields[field] = value;
  return fields;
}
