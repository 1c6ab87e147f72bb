import type { VNode } from 'preact';
import type { ApiError } from '../api/ApiError';
import type { Schema } from '../api/client';
import { me } from '../api/identity';
import { apiText } from '../i18n/apiText';
import { t } from '../i18n/messages';
import { Dialog } from '../ui/Dialog';
import { Field } from '../ui/Form';
import { sentences } from '../ui/format';
import { Banner, ErrorMessage } from '../ui/Messages';
import { formatZone } from '../ui/timeZones';
import { Changes, ReplaceEffect } from './Changes';
import { Doubts } from './Doubts';
import { describeWork } from './describe';
import { HeldRows } from './HeldRows';
import { ImportSettings } from './ImportSettings';
import { hasOnlyLabels, hasUnusedLabels, LABELS_OFF, LabelOffer, LabelSummary } from './LabelPreview';
import { PersonTotals } from './PersonTotals';
import { Answers, CONFLICT, EncodingQuestion, Question } from './Question';
import { Reconciliation } from './Reconciliation';
import { heldWork } from './reasons';
import { SheetColumns } from './SheetColumns';
import { FIELDS, LABELS, type Settings } from './settings';
import { TemplateLink } from './TemplateLink';
import { type ChosenFile, type Report, usePreview } from './usePreview';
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
  const preview = usePreview(file);
  const { sheet, settings, setSettings, reset, suggestion, applySuggestion, answers } = preview;
  const [report, error] = [preview.data, preview.error as ApiError | undefined];
  const question = report?.question ?? (error?.problem.choices ? (error.problem as Schema<'ImportQuestion'>) : null);
  const isUndecoded = error?.code === 'invalid_encoding';

  const changes = report?.changes;
  const isReplacing = !!settings.replace;
  // A file that conflicts with nothing, such as a newer export of a tool, may still be meant as a replacement.
  const replace = !question && !isReplacing && !settings.keep_both && changes?.replaces.map(({ id }) => id).join();
  const differs = !!(changes?.changed_rows || changes?.missing_rows);
  const missing = error?.problem.parameter as string | undefined;
  const warns = (reason: string): boolean => !!report?.warnings.some(warning => warning.reason === reason);
  const lacksProject = warns(MISSING_PROJECT);
  const warnings = report?.warnings.filter(({ reason }) => reason !== MISSING_PROJECT && reason !== LABELS_OFF) ?? [];
  const hasEffect =
    report &&
    (isReplacing ||
      report.accepted ||
      report.names ||
      report.refused ||
      report.labels?.accepted ||
      heldWork(report.reconciliation)[0]);
  const advice = report ? [...report.warnings, ...report.refusals].map(m => m.detail) : [error?.message ?? ''];
  const editing = { missing, settings, onChange: setSettings };

  return (
    <Dialog title={t('Import {name}', { name: file.name })} isWide onClose={onClose}>
      <div class="stack" aria-busy={!report && !error}>
        {question ? (
          <Question question={question} onAnswer={preview.answer} onRetry={preview.reload} />
        ) : isUndecoded ? null : lacksProject ? (
          <Banner tone="warn" title={t('Enter the project number below.')} />
        ) : report ? (
          !hasOnlyLabels(report) && <Headline report={report} zone={sheet && (settings.time_zone ?? me.time_zone)} />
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
            error={error}
            reword={reword}
            onRetry={error.status >= 400 && error.status < 500 ? undefined : preview.reload}
          />
        ) : (
          <Banner tone="neutral" title={t('Reading the file…')}>
            {t('Nothing is stored until you confirm.')}
          </Banner>
        )}
        {((isUndecoded && !question) || settings.encoding) && (
          <EncodingQuestion
            encoding={settings.encoding}
            error={isUndecoded ? error.message : undefined}
            onChange={encoding => setSettings({ ...settings, encoding })}
          />
        )}
        <Answers answers={answers} onChange={preview.withdraw} />
        {report && <HeldRows report={report} />}
        {applySuggestion && !question && (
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
      {changes && differs && (
        <Changes changes={changes} isReplacing={question?.code === CONFLICT ? undefined : isReplacing} />
      )}
      {sheet && !isUndecoded && <SheetColumns sheet={sheet} onReset={reset} {...editing} />}
      {report?.totals[0] && <PersonTotals totals={report.totals} />}
      {/* The key clears the text inputs when the settings start over, or a column replaces a suggested default. */}
      <ImportSettings
        key={JSON.stringify([
          sheet?.header,
          !reset,
          answers.length,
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
        {question?.choices[0] && <p>{t('Answer the question at the top first.')}</p>}
        {settings.keep_both && <p>{t('The earlier rows keep counting, and this file can only add to them.')}</p>}
        <div class="row spread">
          <div class="row">
            <button
              type="button"
              class={isReplacing ? 'danger' : 'primary'}
              disabled={!hasEffect || !!question || lacksProject || warns(HELD_ELSEWHERE)}
              onClick={() => onConfirm(settings)}
            >
              {isReplacing ? t('Replace') : t('Import')}
            </button>
            <button type="button" onClick={onClose}>
              {t('Cancel')}
            </button>
          </div>
          {replace && (
            <button type="button" onClick={() => preview.answer({ label: '', parameters: { replace } })}>
              {t('Replace the earlier import')}
            </button>
          )}
        </div>
      </div>
    </Dialog>
  );
}

function Headline({ report, zone }: { report: Report; zone?: string | null }): VNode {
  const { in_file, counted, left_out, people } = report.reconciliation;
  const needsAttention = left_out.some(work => work.needs_attention);
  // The warnings have their own box below, and green would contradict it.
  const isFine = report.accepted > 0 && report.warnings.every(({ reason }) => reason === LABELS_OFF);
  const isPartial = (report.accepted > 0 && left_out.length > 0) || !!heldWork(report.reconciliation)[0];
  // The report doesn't count the people whose rows are all held or left out.
  const whole = describeWork({ ...in_file, people: isPartial ? 0 : Math.max(people, report.totals.length) });
  const [rejected] = report.refusals;
  return (
    <Banner
      tone={needsAttention ? 'warn' : isFine ? 'good' : 'neutral'}
      title={isPartial ? t('{work} will count', { work: describeWork(counted) }) : whole}
    >
      <strong>
        {sentences(
          report.accepted === 0 && !isPartial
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
