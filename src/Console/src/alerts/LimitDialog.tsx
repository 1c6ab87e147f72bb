import type { VNode } from 'preact';
import { request } from '../api/client';
import { t } from '../i18n/messages';
import { Dialog } from '../ui/Dialog';
import { Field, Form } from '../ui/Form';
import { NumberInput } from '../ui/NumberInput';
import { type Definition, isShare, readDefinition, toMinutes } from './definition';
import { SCHEDULE, type Schedule } from './states';

interface Limit {
  label: string;
  value: number;
  isMinutes?: boolean;
  /** Returns the definition with another limit. */
  change: (value: number) => Definition;
}

/** The API takes up to 10,000 of each unit. */
export const SILENCE_MINUTES_MAX = 10_000;

export function limitLabel(side: 'max' | 'min', isPercentage: boolean): string {
  if (isPercentage) return side === 'max' ? t('Upper limit in percent') : t('Lower limit in percent');
  return side === 'max' ? t('Upper limit') : t('Lower limit');
}

export function TitleField({ title }: { title?: string | null }): VNode {
  return (
    <Field label={t('Name (optional)')}>
      <input name="title" defaultValue={title ?? ''} maxLength={100} autocomplete="off" />
    </Field>
  );
}

/** The limit of a saved schedule, if it has exactly one. */
export function readLimit(schedule: Schedule): Limit | undefined {
  const definition = readDefinition(schedule);
  if (!definition || schedule.source === 'file') return undefined;
  const { parameters, input } = definition;
  const current = input.silent_for && toMinutes(input.silent_for);
  if (current)
    return {
      label: t('Minutes without an event'),
      value: current,
      isMinutes: true,
      change: minutes =>
        minutes === current ? definition : { ...definition, input: { ...input, silent_for: `${minutes}m` } },
    };
  const [side, other] = (['max', 'min'] as const).filter(name => typeof parameters?.[name] === 'number');
  if (schedule.algorithm !== 'threshold' || !side || other) return undefined;
  const factor = isShare(schedule) ? 100 : 1;
  return {
    label: limitLabel(side, factor > 1),
    value: Number((factor * Number(parameters?.[side])).toPrecision(15)),
    change: value => ({
      ...definition,
      parameters: { ...parameters, [side]: Number((value / factor).toPrecision(15)) },
    }),
  };
}

export function LimitDialog({
  schedule,
  onSaved,
  onClose,
}: {
  schedule: Schedule;
  onSaved: () => void;
  onClose: () => void;
}): VNode | null {
  const limit = readLimit(schedule);
  if (!limit) return null;
  const save = ({ value, title }: Record<string, string>): Promise<void> =>
    request('put', SCHEDULE, {
      path: { name: schedule.name },
      body: { ...limit.change(Number(value)), title: title?.trim() || undefined },
    })
      .then(onSaved)
      .then(onClose);
  return (
    <Dialog title={schedule.title ?? schedule.name} onClose={onClose}>
      <Form submitLabel={t('Save')} onSubmit={save} onCancel={onClose}>
        <Field label={limit.label}>
          <NumberInput
            name="value"
            value={limit.value}
            required
            {...(limit.isMinutes && { min: 1, max: Math.max(SILENCE_MINUTES_MAX, limit.value), isInteger: true })}
          />
        </Field>
        <TitleField title={schedule.title} />
      </Form>
    </Dialog>
  );
}
