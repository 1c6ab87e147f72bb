import { Backlog } from './backlog.js';
import { Destinations } from './destinations.js';
import { errorFields } from './errors.js';
import { complete, copyOf, serialise, type Timing } from './event.js';
import { newId } from './ids.js';
import { watchInput } from './input.js';
import { DEPTH_MAX, TIMERS_MAX } from './limits.js';
import { Measuring } from './measuring.js';
import { warnIfMisspelled } from './misspelling.js';
import { type EventName, type Fields, type Meaning, meaningOf, translate } from './names.js';
import { fail, type Handler, type Occurrences, on, type Stats, stats } from './occurrences.js';
import { batchUrl, type Options } from './options.js';
import { askAgain, hasOptedOut, setOptedOut } from './optOut.js';
import type { Track } from './performanceWatch.js';
import { Session } from './session.js';
import { warnOnce } from './warnings.js';

/** What fails here must not fail the page. */
function safely<T>(work: () => T): T | undefined {
  try {
    return work();
  } catch (error) {
    fail(error);
    return undefined;
  }
}

/** Also where a page loads this code twice, as a script and as a module. */
const ONLY = Symbol.for('pipeline-tracker');
const page = globalThis as { [ONLY]?: EfficiencyTracker };

const REQUIRED = ['apiUrl', 'userId', 'projectId'] as const;

/** Records how efficiently somebody annotates. There is one a page, and no method throws. */
export class EfficiencyTracker {
  readonly #timers = new Map<string, [start: number, active?: number]>();
  readonly #session = new Session();
  readonly #backlog = new Backlog();
  readonly #destinations = new Destinations();
  readonly #hadInput = watchInput(now => this.#measuring?.activity.see(now));
  #options: Partial<Options> = {};
  #missing: readonly string[] = REQUIRED;
  #measuring?: Measuring;
  #hiddenAt = Date.now();

  /** The page's tracker. Given another user or project, it sends what it has and goes on as that one. */
  static getInstance(options?: Partial<Options>): EfficiencyTracker {
    page[ONLY] ??= new EfficiencyTracker();
    if (options) page[ONLY].configure(options);
    return page[ONLY];
  }

  /** Begins to measure: active time, performance, errors. What is tracked by hand needs no start. */
  start(): this {
    const track: Track = (...given) => this.trackEvent(...given);
    safely(() => {
      if (this.#isReady()) this.#measuring ??= new Measuring(track, this.#options.sampleRate, this.#options.saves);
    });
    return this;
  }

  stop(): void {
    this.#measuring?.stop();
    this.#measuring = undefined;
    // Nobody sees their pauses from now on.
    for (const timer of this.#timers.values()) timer[1] = undefined;
    void this.flush();
  }

  /** Sends all that waits. Resolves when the server has it, or when an attempt has failed: others follow. */
  async flush(): Promise<void> {
    await this.#backlog.done;
    await Promise.all(this.#destinations.deliveries.map(delivery => delivery.flush()));
  }

  /**
   * @param name One of `NAMES`, a type of event, or any other word for what the user did.
   * @param endedAt When it ended, in unix ms.
   */
  trackEvent(name: EventName | (string & {}), data: object = {}, endedAt = Date.now()): void {
    this.#record(meaningOf(name), data, endedAt);
  }

  /** Records a `custom` event with the fields as given. Unlike `trackEvent`, it never counts as work. */
  trackCustom(name: string, fields?: object): void {
    this.#record(['custom', 'name', name], fields, Date.now());
  }

  #record(meaning: Meaning, data: object | undefined, endedAt: number): void {
    if (hasOptedOut()) warnOnce('opted out: nothing is recorded without optIn()');
    if (hasOptedOut(this.#options.userId) || !this.#isReady() || this.#backlog.depth >= DEPTH_MAX) return;
    const [type, field, name] = meaning;
    const isCustom = type === 'custom';
    // Timers cause these two types, as with polling or an autosave. Annotations and tasks report results.
    const isUnattended = (type === 'user_interaction' || type === 'tool_efficiency') && !this.#hadInput(endedAt);
    const delivery = this.#destinations.current?.deliveries[+isCustom];
    const timing = type === 'annotation' ? this.#timeOf(meaning, data as Fields) : undefined;
    const options = this.#options;
    const session = options.sessionId ?? this.#session.at(Date.now(), !isCustom && !isUnattended);
    const fields = copyOf({ ...data }, options.deny) as Fields;
    stats.recorded++;
    this.#backlog.add(() => {
      // Until it is known that the page does not leave it out.
      stats.recorded--;
      if (type === 'user_interaction' && field) warnIfMisspelled(`${name}`);
      const id = newId();
      let text: string | undefined;
      try {
        text = serialise(
          {
            event_id: id,
            event_type: type,
            timestamp: new Date(endedAt).toISOString(),
            user_id: `${options.userId}`,
            project_id: `${options.projectId}`,
            task_id: (isCustom ? options.taskId : (fields.taskId ?? options.taskId))?.toString(),
            session_id: session,
            tool: options.tool,
            data: complete(type, translate(meaning, fields), options, timing),
          },
          options,
          isUnattended,
        );
      } catch (error) {
        delivery?.countUnsendable(id);
        throw error;
      }
      if (!text) return;
      stats.recorded++;
      delivery?.add({
        id,
        text,
        userId: options.userId,
        urgent: type === 'annotation' || type === 'task_status',
      });
    });
  }

  trackAnnotation(data: object): void {
    this.trackEvent('annotation', data);
  }

  trackTask(data: object): void {
    this.trackEvent('task_status', data);
  }

  trackError(error: unknown, data?: object): void {
    this.trackEvent('error', { ...errorFields(error), ...data });
  }

  trackPerformance(data: object): void {
    this.trackEvent('performance', data);
  }

  startTimer(name: string): void {
    const now = Date.now();
    if (this.#timers.size >= TIMERS_MAX) this.#timers.clear();
    this.#timers.set(name, [now, this.#measuring?.activity.until(now)]);
  }

  /** How long it took, without the time in which nobody worked: fields for `data`. Empty if the timer never started. */
  endTimer(name: string): Timing {
    const timer = this.#timers.get(name);
    if (!timer) return {};
    this.#timers.delete(name);
    const now = Date.now();
    const total = Math.max(0, now - timer[0]);
    // Without a start and an end that both saw the user's activity, nobody knows of a pause.
    const until = this.#measuring?.activity.until(now) ?? Number.NaN;
    // The time from the last input to the start counts as work, until it turns out to be part of a pause.
    const active = Math.max(0, until - (timer[1] ?? Number.NaN));
    return active < total ? { duration: active, idleMs: total - active } : { duration: total };
  }

  identify(userId: string | number): void {
    this.configure({ userId });
  }

  setProject(projectId: string | number): void {
    this.configure({ projectId });
  }

  setTask(taskId?: string | number): void {
    this.configure({ taskId });
  }

  /**
   * Stops recording the current user in this browser, and discards that user's unsent events. Without a current user it
   * applies to everybody.
   */
  optOut(): void {
    this.#backlog.hurry();
    setOptedOut(true, this.#options.userId);
    this.#destinations.purge(this.#options);
  }

  /** Ends the current user's opt-out, and one that applies to everybody. */
  optIn(): void {
    setOptedOut(false);
    setOptedOut(false, this.#options.userId);
  }

  hasOptedOut(): boolean {
    return hasOptedOut(this.#options.userId);
  }

  /** @returns What ends it. */
  on<Name extends keyof Occurrences>(name: Name, handler: Handler<Name>): () => void {
    return on(name, handler);
  }

  getStats(): Stats {
    return { ...stats };
  }

  /**
   * As {@link getInstance}. What is not named stays, but for the task and session of another user or project, and the
   * key of another server.
   */
  configure(given: Partial<Options>): void {
    const before = this.#options;
    const options = { ...given };
    const isPage = typeof document !== 'undefined';
    if (isPage && options.apiUrl) {
      options.apiUrl = safely(() => batchUrl(options.apiUrl as string));
      if (before.apiUrl && before.apiUrl !== options.apiUrl) options.apiKey ??= undefined;
    }
    const after = { ...before, ...options };
    const differs = (...names: (keyof Options)[]) => names.some(name => `${before[name]}` !== `${after[name]}`);
    const isSame = !differs(...REQUIRED);
    const isElsewhere = !isSame || differs('apiKey', 'queue', 'tool');
    // The time until now belongs to who and what was named until now.
    if (isElsewhere || differs('taskId')) this.#measuring?.activity.tell();
    // What was named before anybody could record belongs to whoever logs in.
    const isOther = !isSame && !this.#missing.length;
    if (isOther) {
      this.#timers.clear();
      this.#session.end();
      void this.flush();
    }
    this.#options = { ...before, ...(isOther && { taskId: undefined, sessionId: undefined }), ...options };
    this.#missing = REQUIRED.filter(name => !`${this.#options[name] ?? ''}`);
    if (!isPage || !after.apiUrl) return;
    const isFirst = !this.#destinations.current;
    this.#destinations.choose(after);
    if (isElsewhere) this.#destinations.takeOverShared(after);
    if (!isFirst) return;
    document.addEventListener('visibilitychange', () => (document.hidden ? this.#leave() : this.#comeBack()));
    addEventListener('pagehide', () => this.#leave());
    // Chromium can end a tab that closes itself without `pagehide` or `visibilitychange`. The microtask runs before
    // that, but after the caller, which may track more events. A page's own `var close` may not be a function.
    const close: (...given: unknown[]) => void = globalThis.close;
    if (close?.apply as unknown)
      globalThis.close = (...given) => {
        queueMicrotask(() => this.#leave());
        return close(...given);
      };
    addEventListener('storage', askAgain);
    addEventListener('online', () => this.flush());
  }

  /** Work on an object lasts from its start to the next event of it. Some tools give it an id only then. */
  #timeOf([, , value]: Meaning, { type, objectId = '' }: Fields): Timing | undefined {
    const isStart = (value ?? type) === 'start';
    if (!isStart && !this.#timers.size) return undefined;
    const timer = `annotation ${objectId}`;
    if (isStart) {
      this.startTimer(timer);
      return undefined;
    }
    const own = this.endTimer(timer);
    return own.duration === undefined ? this.endTimer('annotation ') : own;
  }

  #leave(): void {
    safely(() => {
      this.#hiddenAt = Date.now();
      this.#measuring?.activity.tell();
      this.#backlog.hurry();
      for (const delivery of this.#destinations.deliveries) delivery.leave();
    });
  }

  #comeBack(): void {
    if (this.#measuring) this.trackEvent('page_shown', { hiddenMs: Date.now() - this.#hiddenAt });
  }

  /** Says once what is missing: an id that was made up would stand among the team's people. */
  #isReady(): boolean {
    if (this.#missing.length) warnOnce(`nothing is recorded without ${this.#missing.join(' and ')}`);
    // On a server that renders pages there is nobody to measure, and no delivery.
    return !this.#missing.length && !!this.#destinations.current;
  }
}

const methods = EfficiencyTracker.prototype as unknown as Record<string, (...given: unknown[]) => unknown>;
for (const name of Reflect.ownKeys(methods) as string[]) {
  const method = methods[name] as (...given: unknown[]) => unknown;
  if (name !== 'constructor')
    methods[name] = function (this: unknown, ...given) {
      return safely(() => method.apply(this, given));
    };
}
