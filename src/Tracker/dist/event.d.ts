import type { EventType, Fields } from './names.js';
import type { Options, TrackedEvent } from './options.js';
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
export declare function copyOf(value: unknown, deny?: readonly string[], copies?: Map<object, Fields>): unknown;
/**
 * Adds what the contract requires and the caller may leave out. Ids are never made up: the server says what is missing.
 */
export declare const complete: (type: EventType | 'custom', data: Fields, options: Partial<Options>, timing?: Timing) => Fields;
/**
 * The event as it is stored and sent; undefined where the page's own filter leaves it out.
 *
 * @param isUnattended `beforeSend` sees this mark, but neither it nor `deny` can remove it.
 */
export declare function serialise(event: TrackedEvent, { beforeSend, deny }: Partial<Options>, isUnattended: boolean): string | undefined;
