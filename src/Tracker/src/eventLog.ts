/**
 * What a log keeps: an event as JSON, or a mark. A mark is the number of events that were dropped: "3", and "3!" once a
 * batch has carried it. The id is the event's own: ids sort by time, and to write an event twice changes nothing.
 */
export interface Entry {
  id: string;
  text: string;
}

/** How the marks end that a call leaves. */
export type MarkEnd = '' | '!';

/** Events in the order of their ids. Every call may fail, and then has changed nothing. */
export interface EventLog {
  /** Nothing was read from it yet, so that nothing has to be deleted. */
  isUnopened?: boolean;
  /** Resolves to the number of oldest entries that are too many now. */
  put(entries: readonly Entry[]): Promise<number>;
  oldest(count: number): Promise<Entry[]>;
  remove(ids: readonly string[]): Promise<unknown>;
  /**
   * Replaces the entries that are still there by one mark, in the same transaction: a crash neither loses nor repeats
   * what it counts. A mark that was sent stays as it is. Without an end no mark is left.
   */
  replace(ids: readonly string[], end?: MarkEnd): Promise<Replaced>;
}

export interface Replaced {
  /** Events that were there. */
  events: number;
  /** The same, and what the marks among the entries stood for. */
  total: number;
}

export const isEvent = (entry: Entry): boolean => entry.text[0] === '{';

export const isSent = (text: string): boolean => text.endsWith('!');

export const count = (texts: readonly string[]): Replaced => {
  return {
    events: texts.filter(text => text[0] === '{').length,
    // An event is no number, and counts as one.
    total: texts.reduce((sum, text) => sum + (Number.parseInt(text, 10) || 1), 0),
  };
};
