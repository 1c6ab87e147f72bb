import type { VNode } from 'preact';
import { rich } from '../i18n/messages';

export function OperationsHint(): VNode {
  const setting = (): VNode => (
    <code>
      Pipeline__Ingest__
      <wbr />
      Operations=true
    </code>
  );
  return <>{rich("For connectors and the operator's pages, start Ingest with <setting></setting>.", { setting })}</>;
}
