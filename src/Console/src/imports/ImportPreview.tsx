import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import type { ApiError, Schema } from '../api/client';
import { canCorrect } from '../api/identity';
import { Dialog } from '../ui/Dialog';
import { Choice, Field } from '../ui/Form';
import { formatCount } from '../ui/format';
import { Banner, ErrorMessage } from '../ui/Messages';
import { type Column, Table } from '../ui/Table';
import { Changes, ReplaceEffect } from './Changes';
import { CorrectionHint } from './CorrectionHint';
import { HOURS, nameColumn, OBJECTS } from './columns';
import { describeWork } from './describe';
import { ImportSettings } from './ImportSettings';
import { hasOnlyLabels, hasUnusedLabels, LABELS_OFF, LabelOffer, LabelSummary } from './LabelPreview';
import { Reconciliation } from './Reconciliation';
import { rememberSettings } from './remembered';
import { SheetColumns } from './SheetColumns';
import { FIELDS, LABELS, type Settings } from './settings';
import { type ChosenFile, type Report, useDryRun, usePreview } from './usePreview';
import { reword } from './wording';

/** A dry run only warns about these, but the import would fail. */
const [MISSING_PROJECT, HELD_ELSEWHERE] = ['missing_project', 'held_elsewhere'];

const TOTALS: Column<Schema<'PersonTotal'>>[] = [
  nameColumn('Person', t => t.name ?? t.user_id ?? 'All others'),
  { label: 'User id', isDownloadOnly: true, value: t => t.user_id },
  { ...HOURS, definition: 'The sum of the durations, including overlaps and work that was imported before.' },
  OBJECTS,
  { label: 'Submitted', definition: 'Tasks that the person submitted.', isNumber: true, value: t => t.tasks },
];

interface ImportPreviewProps {
  file: ChosenFile;
  onConfirm: (settings: Settings) => void;
  onClose: () => void;
}

/** Shows what an import would do, and lets the user correct how the file is read. */
export function ImportPreview({ file, onConfirm, onClose }: ImportPreviewProps): VNode {
  const { sheet, settings, setSettings, reset, ...addition } = usePreview(file);
  const [choices, setChoices] = useState<Record<string, boolean>>({});
  const found = addition.data?.changes;
  const replace = found?.replaces.map(({ id }) => id).join();
  // A file that lacks earlier rows, or repeats none of them, may be meant as an addition.
  const isCorrection = !!found?.changed_rows && !!found.unchanged_rows && !found.missing_rows;
  const isReplacing = !!replace && (choices[replace] ?? isCorrection);
  const replacement = useDryRun(file, isReplacing ? { ...settings, replace } : null);
  const preview = isReplacing ? replacement : addition;
  const [report, error] = [preview.data, preview.error as ApiError | undefined];

  const changes = report?.changes ?? found;
  const differs = !!(changes?.changed_rows || changes?.missing_rows);
  const missing = error?.problem.parameter as string | undefined;
  const warns = (reason: string): boolean => !!report?.warnings.some(warning => warning.reason === reason);
  const lacksProject = warns(MISSING_PROJECT);
  const hasEffect =
    report && (isReplacing || report.accepted || report.names || report.refused || report.labels?.accepted);
  const advice = report ? [...report.warnings, ...report.refusals].map(m => m.detail) : [error?.message ?? ''];
  const editing = { missing, settings, onChange: setSettings };

  function confirm(): void {
    if (sheet) rememberSettings(sheet.header, settings);
    onConfirm(isReplacing ? { ...settings, replace } : settings);
  }

  return (
    <Dialog title={`Import ${file.name}`} isWide onClose={onClose}>
      <div class="stack" aria-busy={!report && !error}>
        {lacksProject ? (
          <Banner tone="warn" title="Enter the project number below." />
        ) : report ? (
          !hasOnlyLabels(report) && <Headline report={report} zone={settings.time_zone} />
        ) : error?.code === LABELS_OFF ? (
          <LabelOffer source={settings.source ?? 'table'} isRequired onChange={preview.reload} />
        ) : error && missing && missing in LABELS ? (
          <Banner
            tone="warn"
            title={
              missing in FIELDS
                ? `Which column is “${LABELS[missing]}”?`
                : `Check the setting “${LABELS[missing]}” below.`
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
          <Banner tone="neutral" title="Reading the file…">
            Nothing is stored until you confirm.
          </Banner>
        )}
        {report?.labels && <LabelSummary labels={report.labels} isHeadline={hasOnlyLabels(report)} />}
        {report && hasUnusedLabels(report) && (
          <LabelOffer source={report.source} isRequired={false} onChange={preview.reload} />
        )}
        {report?.warnings.map(
          ({ reason, detail }) =>
            reason !== MISSING_PROJECT &&
            reason !== LABELS_OFF && (
              <Banner key={detail} tone="warn">
                {reword(detail)}
              </Banner>
            ),
        )}
      </div>
      {!sheet && (advice.join().includes('default_project_id') || 'default_project_id' in settings) && (
        <Field
          label="Project number"
          hint="This export doesn't name its project. For /projects/7 in Label Studio, enter 7."
        >
          <input
            onChange={e => setSettings({ ...settings, default_project_id: e.currentTarget.value.trim() || undefined })}
          />
        </Field>
      )}
      {changes && differs && <Changes changes={changes} />}
      {differs && !canCorrect() && <CorrectionHint />}
      {sheet && <SheetColumns sheet={sheet} onReset={reset} {...editing} />}
      {/* The key clears the text inputs when the settings start over. */}
      <ImportSettings
        key={`${sheet?.header} ${!reset}`}
        sheet={sheet}
        isWorkbook={/\.xls\w?$/i.test(file.name)}
        advice={advice}
        {...editing}
      />
      {report && !hasOnlyLabels(report) && <Reconciliation report={report} />}
      {report?.totals[0] && (
        <Table title="Work by person" columns={TOTALS} rows={report.totals} pageSize={10} empty={null} />
      )}
      <div class="stack import-buttons">
        {isReplacing && changes && <ReplaceEffect changes={changes} />}
        {!isReplacing && differs && <p>The earlier rows keep counting, and this file can only add to them.</p>}
        <div class="row spread">
          <div class="row">
            <button
              type="button"
              class={isReplacing ? 'danger' : 'primary'}
              disabled={!hasEffect || lacksProject || warns(HELD_ELSEWHERE)}
              onClick={confirm}
            >
              {isReplacing ? 'Replace' : 'Import'}
            </button>
            <button type="button" onClick={onClose}>
              Cancel
            </button>
          </div>
          {replace && (
            <Choice
              label="The earlier import"
              options={[
                [true, 'Replace the earlier import'],
                [false, 'Keep both'],
              ]}
              value={isReplacing}
              onChange={choice => setChoices({ [replace]: choice })}
            />
          )}
        </div>
      </div>
    </Dialog>
  );
}

function Headline({ report, zone }: { report: Report; zone?: string }): VNode {
  const { in_file, counted, left_out, people } = report.reconciliation;
  const needsAttention = report.warnings.length > 0 || left_out.some(work => work.needs_attention);
  return (
    <Banner
      tone={needsAttention ? 'warn' : report.accepted ? 'good' : 'neutral'}
      title={describeWork({ ...in_file, people: Math.max(people, report.totals.length) })}
    >
      <strong>
        {report.accepted === 0
          ? 'This file has no new work.'
          : left_out.length > 0
            ? `${describeWork(counted)} will count.`
            : 'All of it will count.'}
        {report.refused > 0 && ` ${formatCount(report.refused, 'row')} will be rejected.`}
      </strong>
      {report.format && ` Format: ${report.format}.`}
      {zone && ` Times without an offset are read in ${zone}.`}
    </Banner>
  );
}
