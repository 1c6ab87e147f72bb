import type { VNode } from 'preact';
import { useLayoutEffect, useState } from 'preact/hooks';
import { canCorrect, canSeeTeam } from '../api/identity';
import { useAction } from '../api/useAction';
import { changeWork } from '../api/useLiveQuery';
import { t } from '../i18n/messages';
import { lazy } from '../shell/lazy';
import { pageUrl } from '../shell/location';
import { Card } from '../ui/Card';
import { sentences } from '../ui/format';
import { Icon } from '../ui/Icon';
import { Banner, ErrorMessage } from '../ui/Messages';
import { describeWork } from './describe';
import { heldWork } from './reasons';
import type { Settings } from './settings';
import { TemplateLink } from './TemplateLink';
import { type ChosenFile, type Report, sendFile } from './usePreview';
import { reword } from './wording';
import './imports.css';

const ImportPreview = lazy(async () => (await import('./ImportPreview')).ImportPreview);
const Reconciliation = lazy(async () => (await import('./Reconciliation')).Reconciliation);
const UncountedOfImport = lazy(async () => (await import('./UncountedWork')).UncountedOfImport);

/** The browser holds the whole file in memory. */
const MEGABYTES_MAX = 500;

interface FileImportProps {
  /** The import that was undone last, whose result no longer holds. */
  undoneId?: string;
  /** The page that shows the work. */
  workUrl: string;
}

export function FileImport({ undoneId, workUrl }: FileImportProps): VNode {
  const [file, setFile] = useState<ChosenFile>();
  const [sent, setSent] = useState<{ file: ChosenFile; settings: Settings; report?: Report }>();
  const [isDragging, setIsDragging] = useState(false);

  const choose = useAction(async ([first, second]: File[]) => {
    if (!first) return;
    if (second) throw new Error(t('Drop one file at a time.'));
    if (first.size > MEGABYTES_MAX * 1e6)
      throw new Error(
        t('{name} is larger than {limit} MB. Compress it with gzip, or use pipeline import.', {
          name: first.name,
          limit: MEGABYTES_MAX,
        }),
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
          // Not translated: it is the browser's name for dragged files.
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
      title={t('Import a file')}
      subtitle={t('You see how it will be read before anything is stored.')}
      actions={<TemplateLink />}
    >
      <label class={`empty drop-zone${isDragging ? ' dragging' : ''}`} aria-busy={upload.isRunning}>
        <span class="button">
          <Icon name="upload" /> {t('Choose a file')}
        </span>
        <span class="muted">{t('or drop it here: XLSX, CSV, JSON, or an export of Label Studio or CVAT')}</span>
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
      {sent && upload.isRunning && (
        <Banner tone="accent">{t('Importing {name}. Stay on this page.', { name: sent.file.name })}</Banner>
      )}
      {sent && upload.error && (
        <ErrorMessage error={upload.error} reword={reword} onRetry={() => upload.run(sent.file, sent.settings)} />
      )}
      {sent?.report && sent.report.import_id !== undoneId && (
        <Result name={sent.file.name} report={sent.report} workUrl={workUrl} />
      )}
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

function Result({ name, report, workUrl }: { name: string; workUrl: string; report: Report }): VNode {
  const { counted, people, left_out } = report.reconciliation;
  const labels = report.labels?.accepted;
  const needsAttention = left_out.some(work => work.needs_attention);
  const held = heldWork(report.reconciliation).reduce((sum, { rows }) => sum + rows, 0);
  const hasOnlyLabels = !!labels && !report.accepted;
  const link = canSeeTeam() && (
    <a class="button primary" href={hasOnlyLabels ? pageUrl('quality', { project: null }) : workUrl}>
      {hasOnlyLabels ? t('See label quality') : t('See the work')}
    </a>
  );
  return (
    <>
      <Banner tone={needsAttention || !report.import_id ? 'warn' : 'good'} action={link}>
        <strong>
          {t('Imported {work} from {name}.', { work: describeWork({ ...counted, people, labels }), name })}
        </strong>
        <p>
          {sentences(
            report.refused > 0 &&
              t('{n, plural, one {# row was} other {# rows were}} rejected.', { n: report.refused }),
            held > 0 && t('{n, plural, one {# row was} other {# rows were}} held for a lead to decide.', { n: held }),
            t('The numbers are updated within seconds.'),
            !report.import_id && t("The file couldn't be added to the list of imports."),
          )}
        </p>
      </Banner>
      {held > 0 && report.import_id && canCorrect() && <UncountedOfImport id={report.import_id} />}
      {needsAttention && (
        <details>
          <summary>{t('Show what was left out')}</summary>
          <Reconciliation report={report} />
        </details>
      )}
    </>
  );
}
