export interface Occurrences {
    drop: {
        count: number;
        reason: 'full' | 'opted_out' | 'refused' | 'rejected';
    };
    error: {
        message: string;
    };
    flush: {
        accepted: number;
    };
}
export type Handler<Name extends keyof Occurrences> = (occurrence: Occurrences[Name]) => void;
export interface Stats {
    /** Events that this page recorded. */
    recorded: number;
    /** Those of them that were stored so that they outlive the page. */
    stored: number;
    /** Events that the server acknowledged to this page, also those of other tabs and earlier visits. */
    accepted: number;
    /** Events that this page gave up, also those of others. */
    dropped: number;
}
/** Of this page, which has one tracker. */
export declare const stats: Stats;
/** @returns What ends it. */
export declare const on: <Name extends keyof Occurrences>(name: Name, handler: Handler<Name>) => (() => void);
/** @param kind What counts as the same failure in the console. Handlers are told of each. */
export declare function fail(error: unknown, kind?: string): void;
export declare function countDropped(count: number, reason: Occurrences['drop']['reason']): void;
export declare function countAccepted(accepted: number): void;
