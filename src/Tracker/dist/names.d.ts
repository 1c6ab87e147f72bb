/** The types of event that `trackEvent` accepts by name. */
export type EventType = 'annotation' | 'task_status' | 'tool_efficiency' | 'user_interaction' | 'performance' | 'error' | 'backend_computation';
export type Fields = Record<string, unknown>;
/**
 * The short names of `trackEvent`: which event each becomes, and which field the name already says. In the rows of
 * `annotation` the caller's `type` is the kind of object: box, cuboid, mask.
 */
export declare const NAMES: {
    readonly annotation_started: readonly ["annotation", "type", "start"];
    readonly annotation_created: readonly ["annotation", "type", "create"];
    readonly annotation_updated: readonly ["annotation", "type", "update"];
    readonly annotation_modified: readonly ["annotation", "type", "modify"];
    readonly annotation_completed: readonly ["annotation", "type", "complete"];
    readonly annotation_deleted: readonly ["annotation", "type", "delete"];
    readonly annotation_saved: readonly ["annotation", "type", "save"];
    readonly task_created: readonly ["task_status", "type", "create"];
    readonly task_assigned: readonly ["task_status", "type", "assign"];
    readonly task_started: readonly ["task_status", "type", "start"];
    readonly task_paused: readonly ["task_status", "type", "pause"];
    readonly task_resumed: readonly ["task_status", "type", "resume"];
    readonly task_completed: readonly ["task_status", "type", "complete"];
    readonly task_submitted: readonly ["task_status", "type", "submit"];
    readonly task_modified: readonly ["task_status", "type", "modify"];
    readonly task_skipped: readonly ["task_status", "type", "skip"];
    readonly task_accepted: readonly ["task_status", "type", "mark_valid"];
    readonly task_returned: readonly ["task_status", "type", "mark_invalid"];
    readonly loaded: readonly ["tool_efficiency", "action", "load"];
    readonly frame_switched: readonly ["tool_efficiency", "action", "frame_switch"];
    readonly saved: readonly ["tool_efficiency", "action", "save"];
    readonly undone: readonly ["tool_efficiency", "action", "undo"];
};
export type EventName = keyof typeof NAMES | EventType;
export declare const TYPES: readonly string[];
/** The event that a name becomes, and the field that it already says. */
export type Meaning = readonly [type: EventType | 'custom', field?: string, value?: string];
/**
 * A name of the table, a type of event (then the fields are already the contract's), or any other word, which is what
 * the user did.
 */
export declare function meaningOf(name: string): Meaning;
/** @param fields Of the caller; they are changed. */
export declare function translate([type, field, value]: Meaning, fields: Fields): Fields;
