import type { VNode } from 'preact';
import { apiText } from '../i18n/apiText';
import { t } from '../i18n/messages';
import { Banner } from '../ui/Messages';
import { describeSum } from './describe';
import { heldWork, reasonName } from './reasons';
import type { Report } from './usePreview';

/** The doubtful rows of a file, which wait for a lead. */
export function HeldRows({ report }: { report: Report }): VNode | null {
  const held = heldWork(report.reconciliation);
  const title = t("{n, plural, one {# row} other {# rows}} ({work}) won't count until a lead decides.", {
    n: held.reduce((sum, { rows }) => sum + rows, 0),
    work: describeSum(held),
  });
  return held[0] ? (
    <Banner tone="warn">
      <div class="doubts">
        <strong>{title}</strong>
        <ul aria-label={title}>
          {held.map(({ reason, where }) => (
            <li key={reason}>{t('{reason} ({place})', { reason: reasonName(reason), place: apiText(where ?? '') })}</li>
          ))}
        </ul>
      </div>
      <p>{t('After the import, count or dismiss them here, or under “Not counted” on the timesheet.')}</p>
    </Banner>
  ) : null;
}
