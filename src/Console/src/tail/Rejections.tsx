import type { VNode } from 'preact';
import { useQuery } from '../api/useQuery';
import { t } from '../i18n/messages';
import { causeName } from '../sources/causes';
import { Card } from '../ui/Card';
import { formatAgo } from '../ui/format';
import { Badge, ErrorMessage } from '../ui/Messages';

const REFRESH_MS = 2000;

/** What never reaches the tail, because HTTP rejected it. */
export function Rejections(): VNode {
  const { data, error } = useQuery('/api/v1/ops/rejections', {}, REFRESH_MS);
  const { minutes = 0, rejections = [] } = data ?? {};
  const subtitle =
    rejections.length > 0
      ? t("In the last {minutes, number} minutes. The filters don't apply, and rejected values aren't stored.", {
          minutes,
        })
      : t('Nothing in the last {minutes, number} minutes.', { minutes });
  return (
    <Card title={t('Rejected over HTTP')} subtitle={data && subtitle}>
      <ErrorMessage error={error} />
      {rejections.length > 0 && (
        <ul class="rejections">
          {rejections.map(({ is_request, reason, field, count, last_at }) => (
            <li key={`${is_request} ${reason} ${field}`}>
              <span class="strong">{causeName(reason)}</span>
              <Badge tone="bad">
                {is_request
                  ? t('{count, plural, one {# request} other {# requests}}', { count })
                  : t('{count, plural, one {# event} other {# events}}', { count })}
              </Badge>
              {field ? <code>{field}</code> : <span />}
              <span class="muted small">{formatAgo(last_at)}</span>
            </li>
          ))}
        </ul>
      )}
    </Card>
  );
}
