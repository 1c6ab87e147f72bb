// The calls of Xtreme1's efficiency SDK, translated for the tracker. See docs/send/migrate-from-xtreme1.md.
import { EfficiencyTracker as Core, type Fields, NAMES, type Options } from './index.js';
import { textOf, warnOnce } from './warnings.js';

/** The SDK's configuration. It may also hold any option of the tracker. The SDK's other settings are ignored. */
export interface Config extends Partial<Options> {
  apiEndpoint?: string;
  toolType?: string;
  performanceMonitoring?: { samplingRate?: number };
}

export interface TrackerOptions {
  config: Config;
  onError?: (error: Error) => void;
  /** Accepted so that existing code compiles. Never called. */
  onFlush?: (events: unknown[]) => void;
  /** Accepted so that existing code compiles. Never called. */
  onStatusChange?: (status: unknown) => void;
}

const BYTES_PER_MB = 1024 * 1024;
/** The SDK labels bytes as `mb`. No page uses this many megabytes, or fewer bytes. */
const MEMORY_MB_MAX = 100_000;

let globalTracker: EfficiencyTracker | null = null;

/** The SDK's tracker takes one object. Its managers and Vue hooks take the first field as a separate argument. */
const fieldsOf = (key: string, first: string | object, rest?: object): Fields =>
  typeof first === 'string' ? { ...rest, [key]: first } : { ...first };

/** A replacement for the SDK's class of the same name. No method throws. */
export class EfficiencyTracker {
  /** The page's tracker, for everything that the SDK does not have. */
  readonly core: Core = Core.getInstance();
  #taskId: Config['taskId'];
  #state: 'new' | 'running' | 'paused' | 'stopped' = 'new';
  readonly #unsubscribe?: () => void;

  constructor(options: TrackerOptions) {
    this.updateConfig(options?.config);
    const onError = options?.onError;
    this.#unsubscribe = onError && this.core.on('error', ({ message }) => onError(new Error(message)));
  }

  static getInstance(config: Config = {}): EfficiencyTracker {
    globalTracker?.updateConfig(config);
    return globalTracker ?? createTracker({ config });
  }

  updateConfig(config: Config): void {
    const { apiEndpoint, toolType, performanceMonitoring, ...options } = { ...config };
    // The SDK keeps its task when the user changes, so the tracker is given it again.
    const translated = {
      taskId: this.#taskId,
      apiUrl: apiEndpoint,
      tool: toolType,
      sampleRate: performanceMonitoring?.samplingRate,
    };
    for (const id of [options.userId, options.projectId, options.taskId])
      if (/^temp_(user|project|task)_001$/.test(textOf(id))) warnOnce(`'${id}' is a placeholder. Pass the real id.`);
    if ('taskId' in options) this.#taskId = options.taskId;
    // An undefined value would remove the option.
    const given = Object.entries(translated).filter(([, value]) => value !== undefined);
    this.core.configure({ ...Object.fromEntries(given), ...options });
  }

  start(): void {
    if (this.#state !== 'running' && this.#state !== 'paused') this.#run('started');
  }

  /** Nothing is recorded until `resume`. */
  pause(): void {
    if (this.#state !== 'stopped') this.#halt('paused');
  }

  resume(): void {
    if (this.#state === 'paused') this.#run('resumed');
  }

  /** Nothing is recorded until `start`. */
  stop(): Promise<void> {
    this.#halt('stopped');
    return this.flush();
  }

  async destroy(): Promise<void> {
    if (globalTracker === this) globalTracker = null;
    await this.stop();
    this.#unsubscribe?.();
  }

  flush(): Promise<void> {
    return this.core.flush();
  }

  forceFlush(): Promise<void> {
    return this.flush();
  }

  trackAnnotation(actionOrEvent: string | object, data?: object): void {
    this.#track(() => {
      const { action, ...fields } = fieldsOf('action', actionOrEvent, data);
      // The SDK's guide passes the id in the metadata.
      const metadata = fields.metadata as Fields | undefined;
      const objectId = fields.objectId ?? metadata?.objectId;
      // The SDK's text tool puts the annotated text there.
      if (metadata?.textContent !== undefined) fields.metadata = { ...metadata, textContent: undefined };
      this.core.trackAnnotation({
        ...fields,
        type: action ?? fields.type,
        // Beside an action, `type` is the kind of object, as in the tracker's `trackEvent`.
        annotationType: fields.annotationType ?? (action && fields.type) ?? 'unknown',
        objectId,
      });
    });
  }

  trackPerformance(nameOrEvent: string | object, value?: number, unit?: string, context?: object): void {
    this.#track(() => {
      const { metricName, value: given, ...fields } = fieldsOf('metricName', nameOrEvent, { value, unit, context });
      const isBytes = metricName === 'memory_usage' && (fields.unit === 'bytes' || Number(given) > MEMORY_MB_MAX);
      const metric = isBytes
        ? { memory_usage: Number(given) / BYTES_PER_MB, unit: 'mb' }
        : { [`${metricName}`]: given };
      this.core.trackPerformance(metricName ? { ...fields, ...metric } : fields);
    });
  }

  /** Key codes and metadata are left out: the SDK's integrations put typed text there. */
  trackUserInteraction(actionOrEvent: string | object, data?: object): void {
    this.#track(() => {
      const { action, element, duration, position } = fieldsOf('action', actionOrEvent, data);
      this.core.trackEvent('user_interaction', { action, element, duration, coordinates: position });
    });
  }

  trackInteraction(action: string, data?: object): void {
    this.trackUserInteraction(action, data);
  }

  /** The metadata is left out, as in the SDK: it holds file names and search terms. */
  trackToolEfficiency(actionOrEvent: string | object, data?: object): void {
    this.#track(() => {
      const { toolAction, startTime, endTime, duration, success } = fieldsOf('toolAction', actionOrEvent, data);
      const ms = duration ?? Number(endTime) - Number(startTime);
      const timing = Number.isNaN(ms) ? { duration: 0, durationUnknown: true } : { duration: ms };
      this.core.trackEvent('tool_efficiency', { action: toolAction, success, ...timing });
    });
  }

  trackTaskStatus(statusOrEvent: string | object, data?: object): void {
    this.#track(() => {
      const { status, timeSpent, ...fields } = fieldsOf('status', statusOrEvent, data);
      const type = NAMES[`task_${status}` as keyof typeof NAMES]?.[2] ?? status ?? fields.type;
      this.core.trackTask({ duration: timeSpent, ...fields, type });
    });
  }

  trackBackendComputation(event: object): void {
    this.#track(() => this.core.trackEvent('backend_computation', event));
  }

  trackCustom(name: string, fields?: object): void {
    this.#track(() => this.core.trackCustom(name, fields));
  }

  trackError(event: object): void {
    this.#track(() => {
      const { errorType, name, message = event, stack, severity, context } = event as Fields;
      this.core.trackError({ name: errorType ?? name, message, stack }, { severity, context });
    });
  }

  #run(status: 'started' | 'resumed'): void {
    this.#state = 'running';
    this.core.start();
    if (this.#taskId) this.trackTaskStatus(status);
  }

  #halt(state: 'paused' | 'stopped'): void {
    if (this.#state === 'running') {
      this.core.stop();
      if (this.#taskId) this.trackTaskStatus('paused');
    }
    this.#state = state;
  }

  #track(track: () => void): void {
    try {
      if (this.#state !== 'paused' && this.#state !== 'stopped') track();
    } catch (error) {
      warnOnce(textOf(error));
    }
  }
}

/** The first tracker that is created becomes the global one. */
export function createTracker(options: TrackerOptions): EfficiencyTracker {
  const tracker = new EfficiencyTracker(options);
  globalTracker ??= tracker;
  return tracker;
}

export function getGlobalTracker(): EfficiencyTracker | null {
  return globalTracker;
}

export function setGlobalTracker(tracker: EfficiencyTracker): void {
  globalTracker = tracker;
}

export async function destroyGlobalTracker(): Promise<void> {
  await globalTracker?.destroy();
}
