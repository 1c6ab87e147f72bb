import type { VNode } from 'preact';
import type { Schema } from '../api/client';
import { t } from '../i18n/messages';
import { rootUrl } from '../shell/location';
import { Dialog } from '../ui/Dialog';
import { saveCsv } from '../ui/files';
import { formatDate } from '../ui/format';
import { Icon } from '../ui/Icon';
import { Banner, ErrorText } from '../ui/Messages';
import { CopyField } from './CopyField';

export interface NewLinks {
  invitations: (Schema<'Invitation'> & { name: string })[];
  /** Why further links are missing. */
  failure?: { name: string; error: Error };
}

const link = (secret: string): string => `${rootUrl}console/invitation#${secret}`;

export function LinksDialog({ invitations, failure, onClose }: NewLinks & { onClose: () => void }): VNode {
  const count = invitations.length;
  const rows = invitations.map(({ name, grant, secret }) => [name, grant.user_id, link(secret), grant.expires_at]);
  return (
    <Dialog title={t('{count, plural, one {Send this link} other {Send these # links}}', { count })} onClose={onClose}>
      {failure && (
        <Banner tone="bad">
          {t("{name} and the remaining people weren't invited.", { name: failure.name })}{' '}
          <ErrorText error={failure.error} />
        </Banner>
      )}
      <p>
        {t(
          "{count, plural, one {The link} other {Each link}} works once, expires on {date} and isn't shown " +
            'again. Send it privately, because anyone who has it can sign in.',
          { count, date: formatDate(invitations[0]?.grant.expires_at) },
        )}
      </p>
      {['localhost', '127.0.0.1', '[::1]'].includes(rootUrl.hostname) && (
        <Banner tone="warn">
          {t('{host} works only on this computer. Replace it with an address that others can reach.', {
            host: rootUrl.host,
          })}
        </Banner>
      )}
      {count > 1 && (
        <button
          type="button"
          onClick={() => saveCsv([[t('Person'), t('User id'), t('Link'), t('Expires')], ...rows], 'invitations.csv')}
        >
          <Icon name="download" /> {t('Download all as CSV')}
        </button>
      )}
      {invitations.map(({ name, secret }) => (
        <CopyField key={secret} label={t('Link for {name}', { name })} value={link(secret)} />
      ))}
      <div class="row">
        <button type="button" class="primary" onClick={onClose}>
          {t('button::Done')}
        </button>
      </div>
    </Dialog>
  );
}
