import type { VNode } from 'preact';
import type { Schema } from '../api/client';
import { codeText } from '../i18n/codeText';
import { t } from '../i18n/messages';
import { formatList } from '../ui/format';
import { Banner } from '../ui/Messages';

export const SAME_USER = 'same_user';

/** What was left out of the answers, with one paragraph for each reason. */
export function NotCompared({ counts }: { counts: Schema<'NotComparedCount'>[] }): VNode {
  const reasons = [...new Map(counts.map(({ reason, detail }) => [reason, detail]))];
  return (
    <>
      {reasons.map(([reason, detail]) => {
        const parts = counts
          .filter(part => part.reason === reason)
          .map(({ count, question }) => t('{count, number} in “{question}”', { count, question }));
        const text = `${t('Not compared: {parts}.', { parts: formatList(parts) })} ${codeText('not_compared', reason) ?? detail}`;
        return reason === SAME_USER ? (
          <Banner key={reason} tone="warn">
            {text}
          </Banner>
        ) : (
          <p key={reason} class="muted">
            {text}
          </p>
        );
      })}
    </>
  );
}
