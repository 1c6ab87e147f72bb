import type { VNode } from 'preact';
import { useLayoutEffect, useState } from 'preact/hooks';
import { canSeeTeam } from '../api/identity';
import { useAction } from '../api/useAction';
import { changeWork } from '../api/useLiveQuery';
import { pageUrl, rootUrl } from '../shell/location';
import { Card } from '../ui/Card';
import { formatCount } from '../ui/format';
import { Icon } from '../ui/Icon';
import { Banner, ErrorMessage } from '../ui/Messages';
import { describeWork } from './describe';
import { ImportPreview } from './ImportPreview';
import { Reconciliation } from './Reconciliation';
import type { Settings } from './settings';
import { type ChosenFile, type Report, sendFile } from './usePreview';
import { reword } from './wording';
import './imports.css';

/** The browser holds the whole file in memory. */
const MEGABYTES_MAX = 500;

/** @param undoneId The import that was undone last, whose result no longer holds. */
export function FileImport({ undoneId }: { undoneId?: string }): VNode {
  const [file, setFile] = useState<ChosenFile>();
  const [sent, setSent] = useState<{ file: ChosenFile; settings: Settings; report?: Report }>();
  const [isDragging, setIsDragging] = useState(false);

  const choose = useAction(async ([first, second]: File[]) => {
    if (!first) return;
    if (second) throw new Error('Drop one file at a time.');
    if (first.size > MEGABYTES_MAX * 1e6)
      throw new Error(
        `${first.name} is larger than ${MEGABYTES_MAX} MB. Compress it with gzip, or use pipeline import.`,
      );
    // The copy makes sure that the previewed bytes are imported, even if the file changes on disk.
    setFile({ name: first.name, body: new Blob([await first.arrayBuffer()]) });
  });

  const upload = useAction(async (file: ChosenFile, settings: Settings) => {
    setFile(undefined);
    setSent({ file, settings });
    setSent({ file, settings, report: await changeWork(sendFile(file, settings)) });
  });
  const isReady = !file && !upload.isRunning;

  // The whole page takes the file, because a browser would leave the page to open one that misses the drop zone.
  useLayoutEffect(() => {
    const listeners = new AbortController();
    for (const type of ['dragover', 'dragleave', 'drop'] as const)
      addEventListener(
        type,
        event => {
          if (!event.dataTransfer?.types.includes('Files')) return;
          event.preventDefault();
          setIsDragging(type === 'dragover');
          if (type === 'drop' && isReady) choose.run([...event.dataTransfer.files]);
        },
        { signal: listeners.signal },
      );
    return () => listeners.abort();
  }, [isReady]);

  return (
    <Card
      title="Import a file"
      subtitle="You see how it will be read before anything is stored."
      actions={
        <a class="button quiet" href={`${rootUrl}console/template.xlsx`} download="hours.xlsx">
          <Icon name="download" /> Download template
        </a>
      }
    >
      <label class={`empty drop-zone${isDragging ? ' dragging' : ''}`} aria-busy={upload.isRunning}>
        <span class="button">
          <Icon name="upload" /> Choose a file
        </span>
        <span class="muted">or drop it here: XLSX, CSV, JSON, or an export of Label Studio or CVAT</span>
        <input
          type="file"
          class="visually-hidden"
          onChange={({ currentTarget: input }) => {
            if (isReady) choose.run([...(input.files ?? [])]);
            // Otherwise choosing the same file again would do nothing.
            input.value = '';
          }}
        />
      </label>
      <ErrorMessage error={choose.error} />
      {upload.isRunning && <Banner tone="accent">{`Importing ${sent?.file.name}. Stay on this page.`}</Banner>}
      {sent && upload.error && (
        <ErrorMessage
          error={new Error(reword(upload.error.message))}
          onRetry={() => upload.run(sent.file, sent.settings)}
        />
      )}
      {sent?.report && sent.report.import_id !== undoneId && <Result name={sent.file.name} report={sent.report} />}
      {file && (
        <ImportPreview
          file={file}
          onConfirm={settings => upload.run(file, settings)}
          onClose={() => setFile(undefined)}
        />
      )}
    </Card>
  );
}

function Result({ name, report }: { name: string; report: Report }): VNode {
  const { counted, people, left_out } = report.reconciliation;
  const labels = report.labels?.accepted;
  const needsAttention = left_out.some(work => work.needs_attention);
  return (
    <>
      <Banner tone={needsAttention || !report.import_id ? 'warn' : 'good'}>
        <strong>{`Imported ${describeWork({ ...counted, people, labels })} from ${name}.`}</strong>
        {report.refused > 0 && ` ${formatCount(report.refused, 'row was', 'rows were')} rejected.`}{' '}
        {labels && !report.accepted ? (
          'The labels appear on the Quality page'
        ) : (
          <>
            The work appears{' '}
            {canSeeTeam() ? <a href={pageUrl('projects', { project: null })}>in your projects</a> : 'in the statistics'}
          </>
        )}{' '}
        within seconds. {!report.import_id && "It couldn't be added to the list of imports."}
      </Banner>
      {needsAttention && (
        <details>
          <summary>Show what was left out</summary>
          <Reconciliation report={report} />
        </details>
      )}
    </>
  );
}
