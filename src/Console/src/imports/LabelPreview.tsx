import type { VNode } from 'preact';
import { request, type Schema } from '../api/client';
import { canManage } from '../api/identity';
import { changeWork } from '../api/useLiveQuery';
import { ActionButton } from '../ui/Form';
import { formatCount } from '../ui/format';
import { Banner } from '../ui/Messages';
import type { Report } from './usePreview';

export const LABELS_OFF = 'labels_off';

export function switchLabels(source: string, isOn: boolean): Promise<unknown> {
  return changeWork(request(isOn ? 'put' : 'delete', '/api/v1/label-sources/{source}', { path: { source } }));
}

export function hasOnlyLabels({ format }: Report): boolean {
  return !!format?.startsWith('Label table');
}

/** Whether a file of work seems to have labels too, although they are off. */
export function hasUnusedLabels({ labels, format, warnings, columns }: Report): boolean {
  const hasLabelColumns =
    columns?.some(({ read_as }) => read_as === 'task_id') &&
    columns.some(({ column }) => /^(label|answer|class)$/i.test(column ?? ''));
  const isExport = format?.startsWith('Label Studio');
  return (
    !labels &&
    (isExport ? format === 'Label Studio JSON export' : hasLabelColumns || warnings.some(w => w.reason === LABELS_OFF))
  );
}

interface LabelOfferProps {
  source: string;
  /** Whether the file has nothing but labels. */
  isRequired: boolean;
  onChange: () => void;
}

export function LabelOffer({ source, isRequired, onChange }: LabelOfferProps): VNode {
  return (
    <Banner tone={isRequired ? 'warn' : 'neutral'} title={isRequired && 'This file has labels, but labels are off.'}>
      <div class="row spread">
        <p>
          {!isRequired && 'This file also has labels. '}
          {canManage('team') ? 'Turn them on' : 'A lead can turn them on'} for all imports from this source to see how
          well people agree.
        </p>
        {canManage('team') && (
          <ActionButton onClick={() => switchLabels(source, true).then(onChange)}>Turn labels on</ActionButton>
        )}
      </div>
    </Banner>
  );
}

export function LabelSummary({
  labels,
  isHeadline,
}: {
  labels: Schema<'LabelCounts'>;
  isHeadline: boolean;
}): VNode | null {
  const { accepted, already_known, rejected, erased } = labels;
  const details = [
    already_known && `${formatCount(already_known, 'label was', 'labels were')} imported before.`,
    rejected && `${formatCount(rejected, 'label')} can't be read.`,
    erased && `${formatCount(erased, 'label')} of erased people will be left out.`,
  ].filter(Boolean);
  const summary = accepted ? `${formatCount(accepted, 'label')} will be added.` : 'This file has no new labels.';
  return isHeadline || accepted || details[0] ? (
    <Banner tone={rejected ? 'warn' : accepted ? 'good' : 'neutral'} title={isHeadline && summary}>
      {isHeadline ? 'Labels add no hours or objects.' : <strong>{summary}</strong>} {details.join(' ')}
    </Banner>
  ) : null;
}
