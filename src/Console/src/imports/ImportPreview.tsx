import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import type { ApiError } from '../api/ApiError';
import { canCorrect } from '../api/identity';
import { apiText } from '../i18n/apiText';
import { t } from '../i18n/messages';
import { Dialog } from '../ui/Dialog';
import { Choice, Field } from '../ui/Form';
import { sentences } from '../ui/format';
import { Banner, ErrorMessage } from '../ui/Messages';
import { formatZone } from '../ui/timeZones';
import { Changes, ReplaceEffect } from './Changes';
import { CorrectionHint } from './CorrectionHint';
import { Doubts } from './Doubts';
import { describeWork } from './describe';
import { ImportSettings } from './ImportSettings';
import { hasOnlyLabels, hasUnusedLabels, LABELS_OFF, LabelOffer, LabelSummary } from './LabelPreview';
import { PersonTotals } from './PersonTotals';
import { Reconciliation } from './Reconciliation';
import { SheetColumns } from './SheetColumns';
import { FIELDS, LABELS, type Settings } from './settings';
import { TemplateLink } from './TemplateLink';
import { type ChosenFile, type Report, useDryRun, usePreview } from './usePreview';
import { reword } from './wording';

/** A dry run only warns about these, but the import would fail. */
const [MISSING_PROJECT, HELD_ELSEWHERE] = ['missing_project', 'held_elsewhere'];

interface ImportPreviewProps {
  file: ChosenFile;
  onConfirm: (settings: Settings) => void;
  onClose: () => void;
}

/** Shows what an import would do, and lets the user correct how the file is read. */
export function ImportPreview({ file, onConfirm, onClose }: ImportPreviewProps): VNode {
  const { sheet, settings, setSettings, reset, suggestion, applySuggestion, ...addition } = usePreview(file);
  const [choices, setChoices] = useState<Record<string, boolean>>({});
  const found = addition.data?.changes;
  const replace = found?.replaces.map(({ id }) => id).join();
  // A file that lacks earlier rows, or repeats none of them, may be meant as an addition.
  const isCorrection = !!found?.changed_rows && !!found.unchanged_rows && !found.missing_rows;
  const mustChoose = !isCorrection && !!(found?.changed_rows || found?.missing_rows);
  /** Undefined until the user has chosen. */
  const isReplacing = replace ? (choices[replace] ?? (mustChoose ? undefined : isCorrection)) : false;
  const replacement = useDryRun(file, isReplacing ? { ...settings, replace } : null);
  const preview = isReplacing ? replacement : addition;
  const [report, error] = [preview.data, preview.error as ApiError | undefined];

  const changes = report?.changes ?? found;
  const differs = !!(changes?.changed_rows || changes?.missing_rows);
  const missing = error?.problem.parameter as string | undefined;
  const warns = (reason: string): boolean => !!report?.warnings.some(warning => warning.reason === reason);
  const lacksProject = warns(MISSING_PROJECT);
  const warnings = report?.warnings.filter(({ reason }) => reason !== MISSING_PROJECT && reason !== LABELS_OFF) ?? [];
  const hasEffect =
    report && (isReplacing || report.accepted || report.names || report.refused || report.labels?.accepted);
  const advice = report ? [...report.warnings, ...report.refusals].map(m => m.detail) : [error?.message ?? ''];
  const editing = { missing, settings, onChange: setSettings };
  const confirm = (): void => onConfirm(isReplacing ? { ...settings, replace } : settings);

  return (
    <Dialog title={t('Import {name}', { name: file.name })} isWide onClose={onClose}>
      <div class="stack" aria-busy={!report && !error}>
        {lacksProject ? (
          <Banner tone="warn" title={t('Enter the project number below.')} />
        ) : report ? (
          !hasOnlyLabels(report) && <Headline report={report} zone={settings.time_zone} />
        ) : error?.code === LABELS_OFF ? (
          <LabelOffer source={settings.source ?? 'table'} isRequired onChange={preview.reload} />
        ) : error?.problem.template ? (
          <Banner tone="warn" title={t("This table can't be read as it is.")} action={<TemplateLink />}>
            {reword(error.message)}
          </Banner>
        ) : error && missing && missing in LABELS ? (
          <Banner
            tone="warn"
            title={
              missing in FIELDS
                ? t('Which column is “{name}”?', { name: LABELS[missing] ?? missing })
                : t('Check the setting “{name}” below.', { name: LABELS[missing] ?? missing })
            }
          >
            {reword(error.message)}
          </Banner>
        ) : error ? (
          <ErrorMessage
            error={new Error(reword(error.message))}
            onRetry={error.status >= 400 && error.status < 500 ? undefined : preview.reload}
          />
        ) : (
          <Banner tone="neutral" title={t('Reading the file…')}>
            {t('Nothing is stored until you confirm.')}
          </Banner>
        )}
        {applySuggestion && (
          <div>
            <button type="button" onClick={applySuggestion}>
              {t('Use the suggested settings')}
            </button>
          </div>
        )}
        <Doubts warnings={warnings} suggestion={suggestion} settings={settings} />
        {report?.labels && <LabelSummary labels={report.labels} isHeadline={hasOnlyLabels(report)} />}
        {report && hasUnusedLabels(report) && (
          <LabelOffer source={report.source} isRequired={false} onChange={preview.reload} />
        )}
      </div>
      {!sheet && (advice.join().includes('default_project_id') || 'default_project_id' in settings) && (
        <Field
          label={t('Project number')}
          hint={t("This export doesn't name its project. For /projects/7 in Label Studio, enter 7.")}
        >
          <input
            onChange={e => setSettings({ ...settings, default_project_id: e.currentTarget.value.trim() || undefined })}
          />
        </Field>
      )}
      {sheet && <SheetColumns sheet={sheet} onReset={reset} {...editing} />}
      {changes && differs && <Changes changes={changes} isReplacing={isReplacing} />}
      {differs && !canCorrect() && <CorrectionHint />}
      {report?.totals[0] && <PersonTotals totals={report.totals} />}
      {/* The key clears the text inputs when the settings start over, or a column replaces a suggested default. */}
      <ImportSettings
        key={JSON.stringify([
          sheet?.header,
          !reset,
          suggestion?.suggested_mapping,
          !settings.user_id,
          !settings.project_id,
        ])}
        sheet={sheet}
        isWorkbook={/\.xls\w?$/i.test(file.name)}
        advice={advice}
        {...editing}
      />
      {report && !hasOnlyLabels(report) && <Reconciliation report={report} />}
      <div class="stack import-buttons">
        {isReplacing && changes && <ReplaceEffect changes={changes} />}
        {isReplacing === undefined && (
          <p>
            <strong>
              {t('Does this file correct the earlier import, or add to it? Choose one to see the result.')}
            </strong>
          </p>
        )}
        {isReplacing === false && differs && (
          <p>{t('The earlier rows keep counting, and this file can only add to them.')}</p>
        )}
        <div class="row spread">
          <div class="row">
            <button
              type="button"
              class={isReplacing ? 'danger' : 'primary'}
              disabled={!hasEffect || isReplacing === undefined || lacksProject || warns(HELD_ELSEWHERE)}
              onClick={confirm}
            >
              {isReplacing ? t('Replace') : t('Import')}
            </button>
            <button type="button" onClick={onClose}>
              {t('Cancel')}
            </button>
          </div>
          {replace && (
            <Choice
              label={t('The earlier import')}
              options={[
                [true, t('Replace the earlier import')],
                [false, t('Keep both')],
              ]}
              value={isReplacing}
              onChange={choice => setChoices({ [replace]: !!choice })}
            />
          )}
        </div>
      </div>
    </Dialog>
  );
}

function Headline({ report, zone }: { report: Report; zone?: string }): VNode {
  const { in_file, counted, left_out, people } = report.reconciliation;
  const needsAttention = left_out.some(work => work.needs_attention);
  // The warnings have their own box below, and green would contradict it.
  const isFine = report.accepted > 0 && report.warnings.every(({ reason }) => reason === LABELS_OFF);
  const whole = describeWork({ ...in_file, people: Math.max(people, report.totals.length) });
  const isPartial = report.accepted > 0 && left_out.length > 0;
  const [rejected] = report.refusals;
  return (
    <Banner
      tone={needsAttention ? 'warn' : isFine ? 'good' : 'neutral'}
      title={isPartial ? t('{work} will count', { work: describeWork(counted) }) : whole}
    >
      <strong>
        {sentences(
          report.accepted === 0
            ? report.already_known && !report.refused
              ? t('The work in this file is already imported.')
              : t('This file has no new work.')
            : isPartial
              ? t('The file has {work}.', { work: whole })
              : t('All of it will count.'),
          report.refused > 0 && t('{n, plural, one {# row} other {# rows}} will be rejected.', { n: report.refused }),
        )}
      </strong>{' '}
      {sentences(
        rejected && t('{place}: {reason}', { place: apiText(rejected.where), reason: reword(rejected.detail) }),
        report.format && t('Format: {format}.', { format: apiText(report.format) }),
        zone && t('Times without an offset are read in {zone}.', { zone: formatZone(zone) }),
      )}
    </Banner>
  );
}
