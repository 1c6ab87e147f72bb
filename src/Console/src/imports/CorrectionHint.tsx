import type { VNode } from 'preact';
import { me } from '../api/identity';

/** For a caller who can't correct imports. */
export function CorrectionHint(): VNode {
  return (
    <p class="muted">
      To list, undo or correct imports,{' '}
      {me.requires_key ? 'ask an admin for a key with the scope ' : 'turn on API keys or start Ingest with '}
      <code>{me.requires_key ? 'team' : 'Pipeline__Ingest__Operations=true'}</code>.
    </p>
  );
}
