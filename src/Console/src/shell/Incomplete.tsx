import type { ComponentChildren, VNode } from 'preact';
import type { Schema } from '../api/client';
import { canOperate, canOperateAllTenants } from '../api/identity';
import { t } from '../i18n/messages';
import { Banner } from '../ui/Messages';
import { describeReason } from './incompleteReasons';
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
  /** The Status page needs no link to itself. */
  isStatusPage?: boolean;
  children?: ComponentChildren;
}

/** Lists why a response may lack work. Without reasons, it shows nothing. */
export function Incomplete({ title, reasons, isHeadline, isStatusPage, children }: IncompleteProps): VNode | null {
  return reasons.length > 0 ? (
    <Banner tone="warn" title={isHeadline && title}>
      {!isHeadline && <p class="strong">{title}</p>}
      {reasons.map(({ code, detail }) => (
        <p key={code}>
          {describeReason({ code, detail })}{' '}
          {canOperate() && code === 'open_dead_letters' && (
            <a href={pageUrl('dead-letters')}>{t('Open dead letters')}</a>
          )}
          {canOperate() && code.startsWith('connector') && <a href={pageUrl('sources')}>{t('Open sources')}</a>}
          {canOperateAllTenants() && !isStatusPage && STATUS_CODES.includes(code) && (
            <a href={pageUrl('status')}>{t('Open status')}</a>
          )}
        </p>
      ))}
      {children}
    </Banner>
  ) : null;
}
