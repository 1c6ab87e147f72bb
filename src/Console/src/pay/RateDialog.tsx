import type { ComponentChildren, VNode } from 'preact';
import { useState } from 'preact/hooks';
import { ApiError } from '../api/ApiError';
import { request, type Schema } from '../api/client';
import { t } from '../i18n/messages';
import { PersonAndProjectFields } from '../shell/IdFields';
import { Dialog } from '../ui/Dialog';
import { Field, Form } from '../ui/Form';
import { NumberInput } from '../ui/NumberInput';
import { toOptions } from '../ui/options';
import { Effect } from './Effect';
import { UNITS } from './wording';

type Rate = Schema<'ListedRate'>;
type Values = Record<string, string>;

interface DialogProps {
  onClose: () => void;
}

export function SetRateDialog({
  initial,
  currency,
  onClose,
}: DialogProps & { initial: Partial<Rate>; currency: string }): VNode {
  const [unit, setUnit] = useState(initial.unit ?? 'hour');
  const save = ({ user_id, project_id, start_date, amount }: Values, confirm: boolean): Promise<unknown> =>
    request('put', '/api/v1/pay/rates', {
      query: { user_id: user_id || undefined, project_id: project_id || undefined, start_date, confirm },
      body: unit ? { amount: Number(amount), unit } : { amount: null },
    });
  return (
    <RateChange title={t('Set a rate')} label={t('Save')} send={save} onClose={onClose}>
      <PersonAndProjectFields initial={initial} isOptional />
      <Field
        label={t('rate::From')}
        hint={t('Earlier work keeps its rate. A rate with the same first day is replaced.')}
      >
        <input name="start_date" type="date" required min="2000-01-01" defaultValue={initial.start_date} />
      </Field>
      <Field
        label={t('verb::Pay')}
        hint={unit === 'annotation' && t('In Label Studio, a whole annotation counts as one object.')}
      >
        <select value={unit} onChange={event => setUnit(event.currentTarget.value)}>
          {toOptions(Object.entries(UNITS).map(([value, { label }]) => [value, label]))}
          <option value="">{t('End the earlier rate')}</option>
        </select>
      </Field>
      {unit && (
        <Field label={t('Amount in {currency}', { currency })}>
          <NumberInput name="amount" required min={0} value={initial.amount} />
        </Field>
      )}
    </RateChange>
  );
}

export function RemoveRateDialog({ rate, onClose }: DialogProps & { rate: Rate }): VNode {
  const query = {
    user_id: rate.user_id ?? undefined,
    project_id: rate.project_id ?? undefined,
    start_date: rate.start_date,
  };
  const remove = (_: Values, confirm: boolean): Promise<unknown> =>
    request('delete', '/api/v1/pay/rates', { query: { ...query, confirm } });
  return (
    <RateChange title={t('Remove this rate?')} label={t('Remove rate')} send={remove} onClose={onClose}>
      <p>
        {t('All work is paid as if the rate had never been set. To end it on a certain day, choose Change instead.')}
      </p>
    </RateChange>
  );
}

interface RateChangeProps extends DialogProps {
  title: string;
  label: string;
  send: (values: Values, confirm: boolean) => Promise<unknown>;
  children: ComponentChildren;
}

/** A form that shows the effect on closed months, and asks again, if the API requires that. */
function RateChange({ title, label, send, onClose, children }: RateChangeProps): VNode {
  const [pending, setPending] = useState<{ values: Values; effect: Schema<'PayEffect'> }>();

  async function submit(values: Values): Promise<void> {
    try {
      await send(values, false);
      onClose();
    } catch (error) {
      if (!(error instanceof ApiError && error.code === 'confirmation_required')) throw error;
      setPending({ values, effect: error.problem.effect as Schema<'PayEffect'> });
    }
  }

  return (
    <>
      <Dialog title={title} onClose={onClose}>
        <Form submitLabel={label} onSubmit={submit} onCancel={onClose}>
          {children}
        </Form>
      </Dialog>
      {pending && (
        <Dialog title={t('This applies to a closed month')} isWide onClose={() => setPending(undefined)}>
          <Form
            submitLabel={t('Confirm')}
            onSubmit={() => send(pending.values, true).then(onClose)}
            onCancel={() => setPending(undefined)}
          >
            <Effect effect={pending.effect} />
          </Form>
        </Dialog>
      )}
    </>
  );
}
