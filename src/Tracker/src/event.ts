import { EVENT_BYTES_MAX } from './limits.js';
import type { EventType, Fields } from './names.js';
import type { Options, TrackedEvent } from './options.js';
import { sizeOf } from './sizes.js';
import { warnOnce } from './warnings.js';

/** How long something took. `idleMs` is the part in which nobody worked, if any: `duration` is without it. */
export interface Timing {
  duration?: number;
  idleMs?: number;
}

/**
 * What the page may change within its objects later is not seen. Dates and the like are not copied, nor are the values
 * of fields that never leave the page: they may be large.
 *
 * @param copies An object may hold itself, which `JSON.stringify` refuses later.
 */
export function copyOf(value: unknown, deny?: readonly string[], copies = new Map<object, Fields>()): unknown {
  if (!value || typeof value !== 'object' || 'toJSON' in value) return value;
  let copy = copies.get(value);
  if (!copy) {
    copy = (Array.isArray(value) ? [...value] : { ...value }) as Fields;
    copies.set(value, copy);
    for (const key of Object.keys(copy)) if (!deny?.includes(key)) copy[key] = copyOf(copy[key], deny, copies);
  }
  return copy;
}

/** Not negative. The server also reads a number that is sent as text. */
const MILLISECONDS = /^ *\d+(\.\d+)?(e-?\d+)? *$/;

/**
 * Adds what the contract requires and the caller may leave out. Ids are never made up: the server says what is missing.
 */
export const complete = (
  type: EventType | 'custom',
  data: Fields,
  options: Partial<Options>,
  timing?: Timing,
): Fields => {
  if (type === 'task_status') data.taskId ??= options.taskId;
  if (type === 'tool_efficiency') data.tool ??= options.tool ?? 'page';
  if (type === 'annotation' || type === 'tool_efficiency') data.success ??= true;
  if (type === 'custom' || type === 'backend_computation' || MILLISECONDS.test(`${data.duration}`)) return data;
  const isInvalid = data.duration !== undefined && data.duration !== null;
  if (isInvalid) warnOnce(`duration '${data.duration}' is not a number of ms`, 'duration');
  data.duration = undefined;
  // These types require a duration. A load, save or switch that has none at all is the caller's mistake: the server
  // rejects it, and the console says so.
  if (type === 'annotation' || (type === 'tool_efficiency' && (isInvalid || data.action === 'undo')))
    return { ...data, ...(timing?.duration === undefined ? { duration: 0, durationUnknown: true } : timing) };
  return data;
};

/**
 * The event as it is stored and sent; undefined where the page's own filter leaves it out.
 *
 * @param isUnattended `beforeSend` sees this mark, but neither it nor `deny` can remove it.
 */
export function serialise(
  event: TrackedEvent,
  { beforeSend, deny }: Partial<Options>,
  isUnattended: boolean,
): string | undefined {
  if (isUnattended) event.data.unattended = true;
  const kept = beforeSend ? beforeSend(event) : event;
  if (kept === false || kept === null) return undefined;
  const sent = { ...(kept ?? event), event_id: event.event_id };
  // The result of `toJSON` replaces the data, so it needs the mark.
  if (isUnattended)
    sent.data = { ...((sent.data as { toJSON?: () => object })?.toJSON?.() ?? sent.data), unattended: true };
  const replacer = function (this: unknown, key: string, value: unknown): unknown {
    const isSpared =
      this === sent.data && (sent.event_type === 'custom' ? key === 'name' : key === 'unattended' && value === true);
    return this !== sent && !isSpared && deny?.includes(key) ? undefined : value;
  };
  const text = JSON.stringify(sent, deny && replacer);
  if (sizeOf(text) > EVENT_BYTES_MAX) throw new Error(`${event.event_type} is too large`);
  return text;
}
