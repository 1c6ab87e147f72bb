import type { VNode } from 'preact';
import { useEffect, useRef, useState } from 'preact/hooks';
import { request } from '../api/client';
import { useAction } from '../api/useAction';
import { useQuery } from '../api/useQuery';
import { Dialog } from '../ui/Dialog';
import { formatCount, formatNumber } from '../ui/format';
import { Banner, ErrorMessage, Load } from '../ui/Messages';
import { FieldEditor } from './FieldEditor';
import { buildPatch, type EventField, isEdited, readFields } from './patch';
import { causeOf, type DeadLetter, type Filter, positionOf, subjectOf } from './selection';

/** One dead letter or a group, as the user saw it. */
export interface Target {
  filter: Filter;
  count: number;
  example: DeadLetter;
}

type Verb = 'Redrive' | 'Discard';

interface Run {
  isDry: boolean;
  isComplete: boolean;
  handled: number;
  /** By outcome, with the explanation of the first such record. */
  outcomes: Record<string, { count: number; detail: string | null }>;
}

const OUTCOMES: Record<string, string> = {
  ready: 'would be stored',
  would_fail: 'would fail again',
  duplicate: 'would be dropped as a duplicate',
  uncertain: 'may fail again',
  produced: 'sent again. Each dead letter closes when its event is stored.',
  discarded: 'discarded',
  refused: 'skipped',
};

/** The edits of each redrive since the page was loaded. A record that fails again is still the original. */
const sentEdits = new Map<string, EventField[] | undefined>();

/** An open dialog keeps its target, even if the page behind it refreshes. */
export function Actions({ target, onDone }: { target?: Target; onDone: () => void }): VNode {
  const [open, setOpen] = useState<{ verb: Verb; target: Target }>();
  function close(): void {
    setOpen(undefined);
    onDone();
  }
  return (
    <>
      {target && !target.example.closed_at && (
        <button type="button" onClick={() => setOpen({ verb: 'Discard', target })}>
          Discard…
        </button>
      )}
      {target &&
        (['events-postgres', 'events-influx', 'mapping'].includes(target.example.consumer) ? (
          <button type="button" class="primary" onClick={() => setOpen({ verb: 'Redrive', target })}>
            {target.example.discarded ? 'Redrive discarded…' : 'Fix and redrive…'}
          </button>
        ) : (
          <span class="muted">Only events can be redriven.</span>
        ))}
      {open && <ActionDialog {...open} onClose={close} />}
    </>
  );
}

function ActionDialog({ verb, target, onClose }: { verb: Verb; target: Target; onClose: () => void }): VNode {
  const { filter, count, example } = target;
  const isRedrive = verb === 'Redrive';
  const isPoison = example.reason === 'killed_processor';
  const canPatch = isRedrive && example.consumer === 'events-postgres' && !isPoison;
  const { partition, offset } = example;
  const path = { ...positionOf(example), partition: `${partition}`, offset: `${offset}` };
  const whole = useQuery(
    '/api/v1/ops/dead-letters/{consumer}/{topic_id}/{partition}/{offset}',
    canPatch ? { path } : null,
  );
  const editsKey = JSON.stringify([path, count > 1]);
  const [edits, setEdits] = useState(canPatch ? sentEdits.get(editsKey) : undefined);
  const [onlySameValues, setOnlySameValues] = useState(true);
  const [run, setRun] = useState<Run>();
  const fields = edits ?? (whole.data && initialFields(whole.data));
  const isOpen = useRef(true);
  useEffect(
    () => () => {
      isOpen.current = false;
    },
    [],
  );

  async function send(isDry: boolean): Promise<Run> {
    setRun(undefined);
    const patch = buildPatch(fields ?? [], onlySameValues && count > 1);
    const progress: Run = { isDry, isComplete: false, handled: 0, outcomes: {} };
    let cursor: string | undefined;
    do {
      const query = { ...filter, limit: 500, cursor };
      const page = await (isRedrive
        ? request('post', '/api/v1/ops/dead-letters/redrive', { query, body: { patch, dry_run: isDry } })
        : request('post', '/api/v1/ops/dead-letters/discard', { query, body: {} }));
      for (const { outcome, detail } of page.outcomes) {
        progress.outcomes[outcome] ??= { count: 0, detail };
        progress.outcomes[outcome].count++;
        progress.handled++;
      }
      cursor = page.next_cursor ?? undefined;
      setRun({ ...progress, isComplete: !cursor });
    } while (cursor && isOpen.current);
    return progress;
  }

  const action = useAction(async (isDry: boolean) => {
    if (isRedrive && !isDry) {
      // A record reports one fault at a time, so the next one must appear while the edits are still in the form.
      const isChecked = run?.isComplete;
      if (!isChecked && (predictsFailure(await send(true)) || !isOpen.current)) return;
      sentEdits.set(editsKey, edits);
    }
    await send(isDry);
  });
  const isDone = run?.isComplete && !run.isDry;
  const records = formatCount(count, 'record');

  return (
    <Dialog title={`${verb} ${records}`} isWide={canPatch && !isDone} onClose={onClose}>
      <p class="muted">{`${causeOf(example)} · tenant ${example.tenant}`}</p>
      {!isDone && (
        // A dry run is about the edits that it was started with, so they can't change while it runs.
        <fieldset class="stack plain" disabled={action.isRunning} onInput={() => setRun(undefined)}>
          <p>
            {!isRedrive
              ? "Discarded records aren't stored and don't count as work. You can still find them under Closed."
              : fields
                ? `Edit the fields that are wrong. ${count > 1 ? 'This is the newest record; your edits apply to the whole group. ' : ''}All other fields keep their values.`
                : (!canPatch || whole.data) && "The records can't be edited here, so they are sent unchanged."}
          </p>
          {isRedrive && isPoison && <Banner tone="warn">These records may crash the processors again.</Banner>}
          {canPatch && <Load query={whole}>{() => fields && <FieldEditor fields={fields} onChange={setEdits} />}</Load>}
          {count > 1 && fields?.some(f => f.original && isEdited(f) && ['text', 'json'].includes(f.mode)) && (
            <label class="row">
              <input type="checkbox" checked={onlySameValues} onChange={() => setOnlySameValues(!onlySameValues)} />
              Skip records whose old value differs from this one's
            </label>
          )}
        </fieldset>
      )}
      <div class="stack action-footer">
        {run && <Outcomes run={run} count={count} />}
        <ErrorMessage error={action.error} />
        <div class="row">
          {!isDone && isRedrive && (
            <button type="button" aria-busy={action.isRunning} onClick={() => action.run(true)}>
              Dry run
            </button>
          )}
          <button
            key="confirm"
            type="button"
            class={isRedrive || isDone ? 'primary' : 'danger'}
            aria-busy={action.isRunning}
            // The second click of a double click must not confirm a warning that the first one has just caused.
            onClick={event => event.detail < 2 && (isDone ? onClose() : action.run(false))}
          >
            {isDone ? 'Done' : run && predictsFailure(run) ? 'Redrive anyway' : `${verb} ${records}`}
          </button>
          {!isDone && (
            <button type="button" class="quiet" onClick={onClose}>
              {action.isRunning ? 'Stop' : 'Cancel'}
            </button>
          )}
        </div>
      </div>
    </Dialog>
  );
}

function predictsFailure({ outcomes }: Run): boolean {
  return 'would_fail' in outcomes || 'duplicate' in outcomes;
}

function Outcomes({ run, count }: { run: Run; count: number }): VNode {
  const { isComplete, handled, outcomes } = run;
  const hasProblems = Object.values(outcomes).some(outcome => outcome.detail);
  return (
    <Banner tone={hasProblems ? 'warn' : isComplete ? 'good' : 'neutral'}>
      {run.isDry && <p>Dry run. Nothing was changed.</p>}
      {!isComplete && <p>{`${formatNumber(handled)} of ${formatNumber(count)} so far`}</p>}
      {handled === 0 && <p>These dead letters have been closed in the meantime.</p>}
      {Object.entries(outcomes).map(([outcome, { count, detail }]) => (
        <p key={outcome}>
          <strong>{formatCount(count, 'record')}</strong> {OUTCOMES[outcome]}
          {detail && `. ${count > 1 ? 'For example: ' : ''}${detail}`}
        </p>
      ))}
    </Banner>
  );
}

/** The field that the cause names comes first, even if it is missing. */
function initialFields(record: DeadLetter): EventField[] | null {
  const fields = readFields(record.event_text ?? record.value_text ?? '');
  const name = subjectOf(record);
  const named = fields?.filter(field => field.name === name) ?? [];
  if (!named.length && record.reason === 'missing_field') named.push({ name, mode: 'text', text: '' });
  return fields && [...named, ...fields.filter(field => field.name !== name)];
}
