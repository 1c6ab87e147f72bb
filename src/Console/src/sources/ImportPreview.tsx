import type { VNode } from 'preact';
import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import { type ApiError, request, type Schema } from '../api/client';
import { useAsync } from '../api/useQuery';
import { timeZone } from '../shell/selection';
import { Dialog } from '../ui/Dialog';
import { Field } from '../ui/Form';
import { formatCode, formatCount, formatNumber } from '../ui/format';
import { Banner, Empty, ErrorMessage } from '../ui/Messages';
import { type Column, Table } from '../ui/Table';
import { type Settings, settingLabel, TableSettings } from './TableSettings';

export interface ChosenFile {
  name: string;
  body: Blob;
}

type Report = Schema<'ImportReport'>;

/** A dry run only warns about this, but the import would fail. */
const MISSING_PROJECT = 'missing_project';

const NAMES_UTC = /(^|[^a-z])(utc|gmt)($|[^a-z])/i;

const TOTALS: Column<Schema<'PersonTotal'>>[] = [
  { label: 'Person', wraps: true, value: t => t.name ?? t.user_id ?? 'All others' },
  { label: 'User id', isDownloadOnly: true, value: t => t.user_id },
  {
    label: 'Hours',
    definition: 'The sum of the durations in the file. Active time can differ, because it counts overlaps once.',
    isNumber: true,
    value: t => t.hours,
    cell: t => formatNumber(t.hours, 2),
  },
  {
    label: 'New hours',
    definition: "The hours that weren't imported before.",
    isNumber: true,
    value: t => t.new?.hours,
    cell: t => formatNumber(t.new?.hours, 2),
  },
  { label: 'Objects', definition: 'Objects that the person created.', isNumber: true, value: t => t.objects },
  { label: 'Submitted', definition: 'Tasks that the person submitted.', isNumber: true, value: t => t.tasks },
];

const COLUMNS: Column<Schema<'ColumnReport'>>[] = [
  { label: 'Column', value: c => c.column ?? 'All rows' },
  { label: 'Used as', value: c => c.read_as?.split(', ').map(settingLabel).join(', ') },
  { label: 'Example', value: c => c.example, cell: c => <bdi>{c.example}</bdi> },
  { label: 'Read as', wraps: true, value: c => c.how },
];

const REJECTIONS: Column<Schema<'ImportRejection'>>[] = [
  { label: 'Where', value: r => formatCode(r.where) },
  { label: 'Why', wraps: true, value: r => r.detail },
];

interface ImportPreviewProps {
  file: ChosenFile;
  onConfirm: (settings: Settings) => void;
  onClose: () => void;
}

/** Shows a dry run of the import, and repeats it whenever a setting changes. */
export function ImportPreview({ file, onConfirm, onClose }: ImportPreviewProps): VNode {
  const [settings, setSettings] = useState<Settings>({});
  const preview = useAsync(JSON.stringify(settings), signal =>
    request('post', '/api/v1/sources', { query: { ...settings, dry_run: 'true' }, body: file.body }, signal),
  );
  const [report, error] = [preview.data, preview.error as ApiError | undefined];
  const missing = error?.problem.parameter as string | undefined;
  const lacksProject = !!report?.warnings.some(warning => warning.reason === MISSING_PROJECT);
  // The settings stay in place while the next dry run loads or fails.
  const header = useRef<string[]>(undefined);
  header.current = report?.header ?? (error?.problem.header as string[] | undefined) ?? header.current;

  // The first dry run has no time zone, because any table setting makes the API read a tool's export as a table.
  useLayoutEffect(() => {
    if (header.current && timeZone() !== 'UTC' && !header.current.some(column => NAMES_UTC.test(column)))
      setSettings({ time_zone: timeZone() });
  }, [!header.current]);

  return (
    <Dialog title={`Import ${file.name}`} isWide onClose={onClose}>
      <div class="stack" aria-busy={!report && !error}>
        {report ? (
          <Summary report={report} lacksProject={lacksProject} zone={settings.time_zone} />
        ) : missing && header.current ? (
          <Banner tone="warn" title={`Check the setting “${settingLabel(missing)}” below.`}>
            {error?.message}
          </Banner>
        ) : error ? (
          <ErrorMessage
            error={error}
            onRetry={error.status >= 400 && error.status < 500 ? undefined : preview.reload}
          />
        ) : (
          <Banner tone="neutral" title="Reading the file…">
            Nothing is stored until you confirm.
          </Banner>
        )}
        {report?.warnings.map(
          ({ reason, detail }) =>
            reason !== MISSING_PROJECT && (
              <Banner key={detail} tone="warn">
                {detail}
              </Banner>
            ),
        )}
      </div>
      {!header.current && (lacksProject || 'default_project_id' in settings) && (
        <Field
          label="Project number"
          hint="This export doesn't name its project. For /projects/7 in Label Studio, enter 7."
        >
          <input onChange={e => setSettings({ default_project_id: e.currentTarget.value.trim() || undefined })} />
        </Field>
      )}
      {header.current && (
        <TableSettings
          header={header.current}
          report={report}
          missing={missing}
          settings={settings}
          onChange={setSettings}
        />
      )}
      {report && (
        <>
          <Table
            title="Work in the file"
            subtitle="Compare these totals with your own."
            columns={TOTALS}
            rows={report.totals}
            pageSize={10}
            empty={<Empty title="No work was found">Check that this is the right file.</Empty>}
          />
          <RejectedRows report={report} />
          {report.columns && <Table title="Columns" columns={COLUMNS} rows={report.columns} empty={null} />}
        </>
      )}
      <div class="row import-buttons">
        <button
          type="button"
          class="primary"
          disabled={lacksProject || !(report?.accepted || report?.names)}
          onClick={() => onConfirm(settings)}
        >
          Import
        </button>
        <button type="button" onClick={onClose}>
          Cancel
        </button>
      </div>
    </Dialog>
  );
}

function Summary({
  report,
  lacksProject,
  zone = 'UTC',
}: {
  report: Report;
  lacksProject: boolean;
  zone?: string;
}): VNode {
  const { accepted, already_known, refused, format, ignored } = report;
  const skipped = Object.entries(ignored).map(([kind, count]) => `${kind} (${formatNumber(count)})`);
  return (
    <Banner
      tone={refused || lacksProject ? 'warn' : accepted ? 'good' : 'neutral'}
      title={
        lacksProject
          ? 'Enter the project number below.'
          : accepted
            ? `${formatCount(accepted, 'event is', 'events are')} ready to import.`
            : 'This file has no new work.'
      }
    >
      {format && `Format: ${format}. `}
      {report.header && `Times without an offset are read in ${zone}. `}
      {!!already_known && `${formatCount(already_known, 'event was', 'events were')} imported before. `}
      {refused > 0 && `${formatCount(refused, 'row')} will be rejected. `}
      {skipped.length > 0 && `Not counted as work: ${skipped.join(', ')}.`}
    </Banner>
  );
}

export function RejectedRows({ report: { refused, refusals } }: { report: Report }): VNode | null {
  const part = refused > refusals.length ? `These are the first ${refusals.length} of ${formatNumber(refused)}. ` : '';
  return refused ? (
    <Table
      title="Rejected rows"
      subtitle={`${part}Correct them and import the file again.`}
      columns={REJECTIONS}
      rows={refusals}
      pageSize={5}
      empty={null}
    />
  ) : null;
}
