import { EfficiencyTracker as Core, type Options } from './index.js';
/** The SDK's configuration. It may also hold any option of the tracker. The SDK's other settings are ignored. */
export interface Config extends Partial<Options> {
    apiEndpoint?: string;
    toolType?: string;
    performanceMonitoring?: {
        samplingRate?: number;
    };
}
export interface TrackerOptions {
    config: Config;
    onError?: (error: Error) => void;
    /** Accepted so that existing code compiles. Never called. */
    onFlush?: (events: unknown[]) => void;
    /** Accepted so that existing code compiles. Never called. */
    onStatusChange?: (status: unknown) => void;
}
/** A replacement for the SDK's class of the same name. No method throws. */
export declare class EfficiencyTracker {
    #private;
    /** The page's tracker, for everything that the SDK does not have. */
    readonly core: Core;
    constructor(options: TrackerOptions);
    static getInstance(config?: Config): EfficiencyTracker;
    updateConfig(config: Config): void;
    start(): void;
    /** Nothing is recorded until `resume`. */
    pause(): void;
    resume(): void;
    /** Nothing is recorded until `start`. */
    stop(): Promise<void>;
    destroy(): Promise<void>;
    flush(): Promise<void>;
    forceFlush(): Promise<void>;
    trackAnnotation(actionOrEvent: string | object, data?: object): void;
    trackPerformance(nameOrEvent: string | object, value?: number, unit?: string, context?: object): void;
    /** Key codes and metadata are left out: the SDK's integrations put typed text there. */
    trackUserInteraction(actionOrEvent: string | object, data?: object): void;
    trackInteraction(action: string, data?: object): void;
    /** The metadata is left out, as in the SDK: it holds file names and search terms. */
    trackToolEfficiency(actionOrEvent: string | object, data?: object): void;
    trackTaskStatus(statusOrEvent: string | object, data?: object): void;
    trackBackendComputation(event: object): void;
    trackCustom(name: string, fields?: object): void;
    trackError(event: object): void;
}
/** The first tracker that is created becomes the global one. */
export declare function createTracker(options: TrackerOptions): EfficiencyTracker;
export declare function getGlobalTracker(): EfficiencyTracker | null;
export declare function setGlobalTracker(tracker: EfficiencyTracker): void;
export declare function destroyGlobalTracker(): Promise<void>;
