import type { VNode } from 'preact';
import { t } from '../i18n/messages';
import { Banner } from '../ui/Messages';
import type { Settings } from './settings';
import type { Suggestion } from './usePreview';
import { reword } from './wording';

interface DoubtsProps {
  warnings: { detail: string }[];
  suggestion?: Suggestion;
  settings: Settings;
}

/** One box for the warnings and the guessed settings. A guess disappears when the user changes its setting. */
export function Doubts({ warnings, suggestion, settings }: DoubtsProps): VNode | null {
  // The doubts without a parameter are also among the warnings.
  const guesses = (suggestion?.doubts ?? []).filter(
    ({ parameter }) => parameter && settings[parameter] === suggestion?.suggested_mapping?.[parameter],
  );
  if (!warnings[0] && !guesses[0]) return null;
  return (
    <Banner tone="warn">
      <List title={t('Check this before you import.')} items={warnings} />
      <List title={t('Some settings are guesses. Check them before you import.')} items={guesses} />
    </Banner>
  );
}

function List({ title, items }: { title: string; items: { detail: string }[] }): VNode | null {
  return items[0] ? (
    <div class="doubts">
      <strong>{title}</strong>
      <ul aria-label={title}>
        {items.map(({ detail }) => (
          <li key={detail}>{reword(detail)}</li>
        ))}
      </ul>
    </div>
  ) : null;
}
