import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import { t } from '../i18n/messages';
import { CopyCode } from '../ui/CopyCode';
import { Dialog } from '../ui/Dialog';
import { Choice } from '../ui/Form';
import { Icon } from '../ui/Icon';
import { asCurl, asPython, asUrl } from './requestText';

// Not translated
const FORMATS = { curl: asCurl, Python: asPython, URL: asUrl };

type Format = keyof typeof FORMATS;

/** A button that shows the request behind what the page shows. */
export function CopyAs({ route, query }: { route: string; query: Record<string, unknown> }): VNode {
  const [format, setFormat] = useState<Format>();
  const options = (Object.keys(FORMATS) as Format[]).map((name): [Format, string] => [name, name]);
  return (
    <>
      <button type="button" class="quiet" onClick={() => setFormat('curl')}>
        <Icon name="code" /> {t('Copy as')}
      </button>
      {format && (
        <Dialog title={t('Copy as')} isWide onClose={() => setFormat(undefined)}>
          <Choice label={t('Format')} options={options} value={format} onChange={setFormat} />
          <CopyCode key={format} value={FORMATS[format](route, query)} />
        </Dialog>
      )}
    </>
  );
}
