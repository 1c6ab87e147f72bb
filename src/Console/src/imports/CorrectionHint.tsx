import type { VNode } from 'preact';
import { me } from '../api/identity';
import { rich } from '../i18n/messages';

/** For a caller who can't correct imports. */
export function CorrectionHint(): VNode {
  return (
    <p class="muted">
      {me.requires_key
        ? rich('To list, undo or correct imports, ask an admin for a key with the scope <scope></scope>.', {
            scope: () => <code>team</code>,
          })
        : rich('To list, undo or correct imports, turn on API keys or start Ingest with <setting></setting>.', {
            setting: () => <code>Pipeline__Ingest__Operations=true</code>,
          })}
    </p>
  );
}
