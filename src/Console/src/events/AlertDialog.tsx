import type { VNode } from 'preact';
import { useRef, useState } from 'preact/hooks';
import { limitLabel, SILENCE_MINUTES_MAX, TitleField } from '../alerts/LimitDialog';
import { SCHEDULE, SCHEDULES } from '../alerts/states';
import { ApiError } from '../api/ApiError';
import { request } from '../api/client';
import { useAsync } from '../api/useQuery';
import { t } from '../i18n/messages';
import { navigate, pageUrl } from '../shell/location';
import { Dialog } from '../ui/Dialog';
import { Choice, Field, Form } from '../ui/Form';
import { sentences } from '../ui/format';
import { Banner, Load } from '../ui/Messages';
import { NumberInput } from '../ui/NumberInput';
import { AlertPreview, type Outcome } from './AlertPreview';
import { type Condition, chooseName, findObstacle, includesCurrent, toSchedule } from './alertRule';
import { keyName } from './groups';
import type { View } from './view';

const TYPING_PAUSE_MS = 300;

const CONDITIONS: [Condition, string][] = [
  ['max', t('Above a limit')],
  ['min', t('Below a limit')],
  ['stops', t('Events stop')],
];

/** Until a limit is entered, the preview shows the values. */
const NO_LIMITS = { max: Number.MAX_VALUE, min: -Number.MAX_VALUE, stops: SILENCE_MINUTES_MAX };

interface AlertDialogProps {
  view: View;
  /** The start of the chart. */
  from: string;
  onClose: () => void;
}

/** Makes a schedule of the chart. The server previews it, so that both judge in the same way. */
export function AlertDialog({ view, from, onClose }: AlertDialogProps): VNode {
  const [condition, setCondition] = useState<Condition>('max');
  const [entered, setEntered] = useState<Partial<Record<Condition, number>>>({ stops: 60 });
  const isShare = view.statistic === 'share' && condition !== 'stops';
  const value = entered[condition];
  const limit = value !== undefined && isShare ? Number((value / 100).toPrecision(15)) : value;
  const obstacle = findObstacle(view, condition);
  const body = toSchedule(view, condition, limit ?? NO_LIMITS[condition], from);
  const judge = (signal?: AbortSignal): Promise<Outcome> =>
    request('post', '/api/v1/schedules/preview', { body }, signal);
  const preview = useAsync(obstacle ? null : JSON.stringify(body), signal =>
    new Promise(resolve => setTimeout(resolve, TYPING_PAUSE_MS)).then(() => judge(signal)),
  );
  // A request whose response was lost may have saved the alert, so the next one must replace it.
  const unconfirmed = useRef<string>(undefined);

  async function save({ title = '' }: Record<string, string>): Promise<void> {
    // A failure may have been temporary. And an engine that is down doesn't make the alert wrong.
    const outcome =
      preview.data && preview.data.state !== 'failing'
        ? preview.data
        : await judge().catch(error =>
            error instanceof ApiError && error.status > 500 ? null : Promise.reject(error),
          );
    if (outcome?.state === 'failing') throw new Error(t("This alert couldn't check its data, so it wasn't created."));
    const name =
      unconfirmed.current ?? chooseName(view, condition, title, (await request('get', SCHEDULES, {})).schedules);
    await request('put', SCHEDULE, { path: { name }, body: { ...body, title: title.trim() || undefined } }).catch(
      error => {
        if (!(error.status >= 400 && error.status < 500)) unconfirmed.current = name;
        throw error;
      },
    );
    navigate(pageUrl('alerts', { name }));
  }

  return (
    <Dialog title={t('Alert when…')} isWide onClose={onClose}>
      <Choice label={t('Condition')} options={CONDITIONS} value={condition} onChange={setCondition} />
      {obstacle ? (
        <Banner tone="warn">{obstacle}</Banner>
      ) : (
        <Form submitLabel={t('Create alert')} onSubmit={save} onCancel={onClose}>
          <Field
            label={condition === 'stops' ? t('Minutes without an event') : limitLabel(condition, isShare)}
            hint={describe(view, condition)}
          >
            <NumberInput
              key={condition}
              name="limit"
              value={value}
              required
              onChange={number => setEntered({ ...entered, [condition]: number })}
              {...(condition === 'stops' && { min: 1, max: SILENCE_MINUTES_MAX, isInteger: true })}
            />
          </Field>
          <TitleField />
          <div class="stack">
            <Load query={preview}>
              {outcome => (
                <AlertPreview view={view} condition={condition} outcome={outcome} hasLimit={limit !== undefined} />
              )}
            </Load>
          </div>
        </Form>
      )}
    </Dialog>
  );
}

function describe(view: View, condition: Condition): string {
  const [key] = view.groups;
  const when =
    condition === 'stops'
      ? t('It is checked every five minutes, by the times at which the events occurred.')
      : includesCurrent(view, condition)
        ? t('It is checked every five minutes, including the current interval.')
        : t('Each interval is checked after it has ended.');
  return sentences(
    when,
    key && t('Each value of {key} gets its own alert.', { key: keyName(key) }),
    key && condition === 'min' && t('A group that stays silent is no longer checked. For that, use “Events stop”.'),
  );
}
