import { type Timing } from './event.js';
import { type EventName } from './names.js';
import { type Handler, type Occurrences, type Stats } from './occurrences.js';
import { type Options } from './options.js';
/** Records how efficiently somebody annotates. There is one a page, and no method throws. */
export declare class EfficiencyTracker {
    #private;
    /** The page's tracker. Given another user or project, it sends what it has and goes on as that one. */
    static getInstance(options?: Partial<Options>): EfficiencyTracker;
    /** Begins to measure: active time, performance, errors. What is tracked by hand needs no start. */
    start(): this;
    stop(): void;
    /** Sends all that waits. Resolves when the server has it, or when an attempt has failed: others follow. */
    flush(): Promise<void>;
    /**
     * @param name One of `NAMES`, a type of event, or any other word for what the user did.
     * @param endedAt When it ended, in unix ms.
     */
    trackEvent(name: EventName | (string & {}), data?: object, endedAt?: number): void;
    /** Records a `custom` event with the fields as given. Unlike `trackEvent`, it never counts as work. */
    trackCustom(name: string, fields?: object): void;
    trackAnnotation(data: object): void;
    trackTask(data: object): void;
    trackError(error: unknown, data?: object): void;
    trackPerformance(data: object): void;
    startTimer(name: string): void;
    /** How long it took, without the time in which nobody worked: fields for `data`. Empty if the timer never started. */
    endTimer(name: string): Timing;
    identify(userId: string | number): void;
    setProject(projectId: string | number): void;
    setTask(taskId?: string | number): void;
    /**
     * Stops recording the current user in this browser, and discards that user's unsent events. Without a current user it
     * applies to everybody.
     */
    optOut(): void;
    /** Ends the current user's opt-out, and one that applies to everybody. */
    optIn(): void;
    hasOptedOut(): boolean;
    /** @returns What ends it. */
    on<Name extends keyof Occurrences>(name: Name, handler: Handler<Name>): () => void;
    getStats(): Stats;
    /**
     * As {@link getInstance}. What is not named stays, but for the task and session of another user or project, and the
     * key of another server.
     */
    configure(given: Partial<Options>): void;
}
