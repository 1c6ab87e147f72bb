import type { ComponentChildren, VNode } from 'preact';
import type { Schema } from '../api/client';
import { canOperate, canOperateAllTenants } from '../api/identity';
import { t } from '../i18n/messages';
import { Banner } from '../ui/Messages';
import { describeReason, isNearlyComplete } from './incompleteReasons';
import { pageUrl } from './location';

const STATUS_CODES = [
  'events_waiting',
  'partition_stopped',
  'backlog_unknown',
  'unacknowledged_incident',
  'events_compacted',
];

interface IncompleteProps {
  title: string;
  reasons: Schema<'IncompleteReason'>[];
  /** Whether this is the page's main answer, which has a large title. */
  isHeadline?: boolean;
  /** Whether even a few unreadable events need a warning, as they do before people are paid. */
  isStrict?: boolean;
  children?: ComponentChildren;
}

/** Lists why a response may lack work. Without reasons, it shows nothing. */
export function Incomplete({ title, reasons, isHeadline, isStrict, children }: IncompleteProps): VNode | null {
  if (reasons.length === 0) return null;
  const lines = reasons.map(reason => <Reason key={reason.code} reason={reason} />);
  if (!isStrict && isNearlyComplete(reasons)) return <div class="muted">{lines}</div>;
  return (
    <Banner tone="warn" title={isHeadline && title}>
      {!isHeadline && <p class="strong">{title}</p>}
      {lines}
      {children}
    </Banner>
  );
}

function Reason({ reason }: { reason: Schema<'IncompleteReason'> }): VNode {
  const { code } = reason;
  return (
    <p>
      {code === 'open_dead_letters' ? describeDeadLetters(reason) : describeReason(reason)}{' '}
      {canOperate() && code === 'open_dead_letters' && <a href={pageUrl('dead-letters')}>{t('See why')}</a>}
      {canOperate() && code.startsWith('connector') && <a href={pageUrl('sources')}>{t('Open sources')}</a>}
      {canOperateAllTenants() && STATUS_CODES.includes(code) && <a href={pageUrl('status')}>{t('Open status')}</a>}
    </p>
  );
}

function describeDeadLetters({ count, total, is_minor }: Schema<'IncompleteReason'>): string {
  if (count && total)
    return t("{count, number} of {total, plural, one {# event} other {# events}} couldn't be read.", { count, total });
  return is_minor
    ? t("A few events couldn't be read.")
    : t("Some events that may count here couldn't be read. An operator can correct or discard them.");
}
