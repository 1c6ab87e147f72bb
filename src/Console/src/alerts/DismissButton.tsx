import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import { request, type Schema } from '../api/client';
import { t } from '../i18n/messages';
import { Confirm } from '../ui/Confirm';
import { groupName } from './states';

interface DismissButtonProps {
  /** The schedule's name. */
  name: string;
  /** Without it, all silent senders are dismissed. */
  sender?: Schema<'Subject'>;
  onDismissed: () => void;
}

export function DismissButton({ name, sender, onDismissed }: DismissButtonProps): VNode {
  const [isAsking, setIsAsking] = useState(false);
  const label = sender ? t('sender::Dismiss') : t('Dismiss all');
  const dismiss = (): Promise<void> =>
    request('post', '/api/v1/schedules/{name}/dismissals', { path: { name }, body: sender ?? { all: true } }).then(
      onDismissed,
    );
  return (
    <>
      <button type="button" class="quiet" onClick={() => setIsAsking(true)}>
        {label}
      </button>
      {isAsking && (
        <Confirm
          title={sender ? groupName(sender) : t('All silent senders')}
          label={label}
          onConfirm={dismiss}
          onClose={() => setIsAsking(false)}
        >
          <p>{t('A dismissed sender no longer fires. If it sends again, it is watched again.')}</p>
        </Confirm>
      )}
    </>
  );
}
