// Sizes and times of the tracker, all here. This file imports nothing: then the build writes the numbers where they are
// used, and the tracker stays small.

// What somebody does.

/** A longer pause is no work. */
export const IDLE_MS = 60_000;
/** Heartbeats come at least once in 60 s of activity. */
export const BEAT_MS = 50_000;
/** Between two heartbeats. A page whose every frame fails would fill the queue. */
export const ERRORS_MAX = 10;
export const MESSAGE_CHARACTERS_MAX = 300;
/** Frames are counted for so long. */
export const SAMPLE_MS = 1_000;
export const SESSION_MS = 30 * 60_000;
export const SESSION_SAVE_MS = 60_000;
/** Periods of input that are remembered, for events that are tracked after they ended. */
export const INPUT_PERIODS_MAX = 1_000;
export const TIMERS_MAX = 1_000;
export const WARNINGS_MAX = 20;
/** A word that is more similar to an event name is taken for a misspelling: `load` is, `moved` is not. */
export const SIMILARITY_MIN = 0.6;

// What calls leave to be done after them.

/** A few ms of work. */
export const SLICE = 100;
/** The page may track that an event failed, and that event may fail, too: such a chain ends here. */
export const DEPTH_MAX = 10;
/** The server refuses larger ones. */
export const EVENT_BYTES_MAX = 512 * 1024;

// What is stored.

/** A few ms of work. */
export const WRITE_MAX = 100;
/** Some browsers never answer when their storage is damaged. */
export const STORAGE_ANSWER_MS = 10_000;
/** Browsers allow about 5 million. The rest is left to the page. In IndexedDB, only the browser's quota applies. */
export const LOCAL_STORAGE_CHARACTERS_MAX = 4_000_000;
/** Custom events must not take the room that work needs. */
export const CUSTOM_INDEXED_DB_ENTRIES_MAX = 50_000;
export const CUSTOM_LOCAL_STORAGE_CHARACTERS_MAX = 500_000;
export const MEMORY_CHARACTERS_MAX = 4_000_000;
/**
 * How many more of the oldest events are looked at when a log is full. The older half goes, too, so that this is not
 * each event's work from then on. Some of it may be under way, and stays.
 */
export const ROOM = 80;
/** Events of this page that are at hand when it closes. */
export const RECENT_MAX = 10_000;
/** More than any log holds. */
export const ALL = 1e9;

// What is sent.

export const BATCH_EVENTS_MAX = 20;
export const BATCH_BYTES_MAX = 48 * 1024;
/** Enough for a batch and the counts of dropped events between its events. */
export const READ_MAX = 2 * BATCH_EVENTS_MAX;
/** The server compares no more keys than this. */
export const OTHER_KEYS_MAX = 20;
/** Events wait so long for others. */
export const WAIT_MS = 5_000;
/** After a fault of this code, which no answer explains. */
export const AFTER_FAULT_MS = 60_000;
/** Of one tab, while the others wait. */
export const TURN_MS = 60_000;
export const SERVER_ANSWER_MS = 30_000;
export const RETRY_MS_MIN = 1_000;
export const RETRY_MS_MAX = 60_000;
/** Longer waits are cut: a wrong clock must not silence a page for hours. */
export const RETRY_AFTER_MS_MAX = 600_000;
/**
 * What requests that outlive their page, beacons too, may hold together: Fetch standard, "HTTP-network-or-cache fetch".
 * Only bodies count.
 */
export const KEEPALIVE_BYTES_MAX = 64 * 1024;
export const ENVELOPE_BYTES_MAX = 1_000;
/** No event is shorter. */
export const EVENT_BYTES_MIN = 200;
